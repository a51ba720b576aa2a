# In a checkout:  docker build -f packaging/container/Dockerfile -t skein .
FROM debian:12-slim AS build
COPY --from=mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/micromamba
COPY scripts/install-toolchain.sh /usr/local/sbin/
RUN apt-get update && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends ca-certificates && \
    install-toolchain.sh
COPY . /skein
WORKDIR /skein
RUN scripts/build-hardened.sh -DSKEIN_PORTABLE=ON
RUN DESTDIR=/image cmake --install build/hardened --strip && rm -r /image/usr/local/share

FROM debian:12-slim
# The same ids as in the image of Redis, whose volumes are used as they are.
RUN groupadd --system --gid 999 skein && useradd --system --uid 999 --gid skein --home-dir /data skein
RUN apt-get update && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends ca-certificates redis-tools && \
    rm -rf /var/lib/apt/lists/*
COPY --from=build /image/usr/local/bin /usr/local/bin
COPY packaging/container/docker-entrypoint.sh packaging/container/skein-healthcheck /usr/local/bin/
COPY conf/production-cluster.conf conf/production-group.conf /usr/share/skein/
COPY LICENSE packaging/THIRD-PARTY-LICENSES /usr/local/share/doc/skein/
COPY --from=build /skein/build/hardened/LIBRARIES.txt /usr/local/share/doc/skein/LIBRARIES.txt
RUN ln -s skein-server /usr/local/bin/redis-server && ln -s skein-server /usr/local/bin/redis-sentinel && \
    install -d -o skein -g skein /data
# Without a password, protected mode then also admits private addresses, and in Kubernetes it is off.
ENV SKEIN_IN_IMAGE="yes"
VOLUME /data
WORKDIR /data
EXPOSE 6379
HEALTHCHECK --interval=5s --timeout=4s --start-period=5m CMD ["skein-healthcheck"]
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["skein-server"]
