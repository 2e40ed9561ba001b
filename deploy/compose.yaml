# Three servers on one machine, with TLS and a password. README.md has the commands.
# Sentinel names the published ports. For clients in other containers, remove the servers' `command`.
name: flotilla

x-server: &server
  image: flotilla
  pull_policy: never
  depends_on:
    certs: { condition: service_completed_successfully }
  environment:
    FLOTILLA_BOOTSTRAP: "true"
    FLOTILLA_CLUSTER: ${FLOTILLA_CLUSTER:?put 16 hex digits into .env}
    FLOTILLA_PASSWORD: ${FLOTILLA_PASSWORD:?put a password into .env}
    FLOTILLA_SERVERS: n1:7101,n2:7101,n3:7101
    FLOTILLA_SENTINEL_LISTEN: 0.0.0.0:26379
    FLOTILLA_TLS_DIR: /tls
    FLOTILLA_MAXMEMORY: 256mb
  # A server is healthy while it has a leader. `up --wait` waits for that.
  healthcheck:
    test: [CMD, flotilla, status, --check]
    interval: 5s
    start_period: 1m
  restart: unless-stopped
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]

services:
  # Each `up` renews the certificate, with the same CA.
  certs:
    image: flotilla
    pull_policy: build
    build: { context: .., dockerfile: deploy/Dockerfile }
    command: [certs, --dir, /tls, n1, n2, n3]
    network_mode: none
    volumes: ["tls:/tls"]
  n1:
    <<: *server
    hostname: n1
    command: [serve, --set, "announce=127.0.0.1:7001", --set, "sentinel.announce=127.0.0.1:7301"]
    ports: ["127.0.0.1:7001:6379", "127.0.0.1:7301:26379"]
    volumes: ["n1:/data", "tls:/tls:ro"]
  n2:
    <<: *server
    hostname: n2
    command: [serve, --set, "announce=127.0.0.1:7002", --set, "sentinel.announce=127.0.0.1:7302"]
    ports: ["127.0.0.1:7002:6379", "127.0.0.1:7302:26379"]
    volumes: ["n2:/data", "tls:/tls:ro"]
  n3:
    <<: *server
    hostname: n3
    command: [serve, --set, "announce=127.0.0.1:7003", --set, "sentinel.announce=127.0.0.1:7303"]
    ports: ["127.0.0.1:7003:6379", "127.0.0.1:7303:26379"]
    volumes: ["n3:/data", "tls:/tls:ro"]

volumes: { n1: {}, n2: {}, n3: {}, tls: {} }
