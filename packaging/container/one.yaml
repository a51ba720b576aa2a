# One server:  docker compose -f packaging/container/one.yaml up --wait
name: skein

services:
  skein:
    image: skein
    restart: unless-stopped
    # Add --redis-compat-version 7.4 to report Redis 7.4 instead of 7.0. See docs/reference/differences.md#redis-versions.
    command: --appendonly yes
    # Set SKEIN_PASSWORD or SKEIN_PASSWORD_FILE under `environment` before other machines may reach this port.
    ports: ["127.0.0.1:6379:6379"]
    volumes: ["data:/data"]
    stop_grace_period: 5m

volumes: {data: {}}
