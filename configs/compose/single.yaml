# One node on SQLite. See docs/deployment.md.
name: kith
services:
  kith:
    image: ${IMAGE:-kith:dev}
    read_only: true
    cap_drop: [ALL]
    security_opt: [no-new-privileges]
    restart: unless-stopped
    stop_grace_period: 40s  # longer than node.drain_within
    ports: ["127.0.0.1:8080:8080"]
    volumes: ["data:/data"]
    environment:
      KITH_AUTH_HS256_SECRET: ${TOKEN_SECRET:?see docs/deployment.md}
      KITH_AUTH_API_KEYS: ${API_KEY:?see docs/deployment.md}
      KITH_NODE_PUBLIC_URL: ${PUBLIC_URL:-http://127.0.0.1:8080}
      KITH_GATEWAY_TRUSTED_PROXIES: ${TRUSTED_PROXIES:-}
volumes:
  data:
