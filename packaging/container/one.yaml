# One server:  docker compose -f packaging/container/one.yaml up --wait
name: skein

services:
  skein:
    image: skein
    restart: unless-stopped
    command: --appendonly yes
    # Set --requirepass before other machines may reach this port.
    ports: ["127.0.0.1:6379:6379"]
    volumes: ["data:/data"]
    stop_grace_period: 5m

volumes: {data: {}}
