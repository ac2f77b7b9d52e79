# Three nodes behind nginx, with Redis and PostgreSQL. See docs/deployment.md.
name: kith-cluster

x-environment: &environment
  KITH_AUTH_HS256_SECRET: ${TOKEN_SECRET:?see docs/deployment.md}
  KITH_AUTH_API_KEYS: ${API_KEY:?see docs/deployment.md}
  KITH_CLUSTER_SECRET: ${CLUSTER_SECRET:?see docs/deployment.md}
  KITH_STORE_URL: postgres://kith:${DATABASE_PASSWORD:?see docs/deployment.md}@postgres/kith?sslmode=disable
  KITH_REDIS_URL: redis://redis:6379
  KITH_NODE_PUBLIC_URL: ${PUBLIC_URL:-http://127.0.0.1:8080}
  KITH_NODE_DRAIN_WITHIN: 3m
  KITH_GATEWAY_TRUSTED_PROXIES: 172.29.79.0/24

x-node: &node
  image: ${IMAGE:-kith:dev}
  read_only: true
  cap_drop: [ALL]
  security_opt: [no-new-privileges]
  restart: unless-stopped
  stop_grace_period: 190s  # longer than node.drain_within
  depends_on:
    postgres: {condition: service_healthy}
    redis: {condition: service_started}

services:
  # Nodes have fixed addresses because nginx resolves their names only at startup.
  n1:
    <<: *node
    environment: {<<: *environment, KITH_NODE_NAME: n1}
    networks: {default: {ipv4_address: 172.29.79.11}}
  n2:
    <<: *node
    environment: {<<: *environment, KITH_NODE_NAME: n2}
    networks: {default: {ipv4_address: 172.29.79.12}}
  n3:
    <<: *node
    environment: {<<: *environment, KITH_NODE_NAME: n3}
    networks: {default: {ipv4_address: 172.29.79.13}}
  nginx:
    image: nginx:stable
    restart: unless-stopped
    depends_on: [n1, n2, n3]
    # Docker's name server does not know a stopped node, and nginx would then refuse to start.
    extra_hosts: ["n1.example.com:172.29.79.11", "n2.example.com:172.29.79.12", "n3.example.com:172.29.79.13"]
    ports: ["127.0.0.1:8080:80"]
    volumes: ["../nginx.conf:/etc/nginx/nginx.conf:ro"]
  redis:
    image: redis:7.2
    restart: unless-stopped
    # No persistence: the cache holds positions, and the nodes rebuild it.
    command: [redis-server, --save, "", --appendonly, "no", --protected-mode, "no"]
  postgres:
    image: postgres:15
    shm_size: 256m  # a parallel VACUUM needs more than the default of 64 MB
    restart: unless-stopped
    environment:
      POSTGRES_USER: kith
      POSTGRES_PASSWORD: ${DATABASE_PASSWORD:?see docs/deployment.md}
    volumes: ["data:/var/lib/postgresql/data"]
    healthcheck:
      test: [CMD, pg_isready, -h, 127.0.0.1, -U, kith]
      interval: 2s
      retries: 30

networks:
  default:
    ipam:
      config: [{subnet: 172.29.79.0/24, ip_range: 172.29.79.128/25}]
volumes:
  data:
