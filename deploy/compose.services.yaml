# Adds to compose.yaml an S3 service for the files, Prometheus with Cairn's alert rules, and a proxy with TLS:
#
#     export CAIRN_ADMIN_PASSWORD=… CAIRN_DATABASE_PASSWORD=… S3_PASSWORD=…
#     docker compose -f deploy/compose.yaml -f deploy/compose.services.yaml up --build --wait
#
# Registry: https://localhost, or the name in REGISTRY_HOST. Prometheus: http://localhost:9090, for this machine only.
# For localhost, clients must trust the proxy's own authority: `cp proxy:/data/caddy/pki/authorities/local/root.crt .` in place of `up …`.
# Nodes in offices need only port 443 of REGISTRY_HOST.
# A registry that already has files takes them along with `cairn storage move`.

services:
  s3:
    image: versity/versitygw:v1.8.0
    restart: unless-stopped
    # Each folder is a bucket.
    command: [posix, /buckets]
    environment:
      ROOT_ACCESS_KEY_ID: cairn
      ROOT_SECRET_ACCESS_KEY: ${S3_PASSWORD:?set S3_PASSWORD}
    volumes: ['s3:/buckets/cairn']

  primary:
    depends_on: { s3: { condition: service_started } }
    environment:
      CAIRN_STORAGE: s3://cairn/files?endpoint=http://s3:7070
      CAIRN_STORAGE_ALLOW: s3
      AWS_ACCESS_KEY_ID: cairn
      AWS_SECRET_ACCESS_KEY: ${S3_PASSWORD:?set S3_PASSWORD}
      CAIRN_PUBLIC_URLS: https://${REGISTRY_HOST:-localhost},http://${REGISTRY_HOST:-localhost}:8080,http://localhost:8080,http://primary:8080
      CAIRN_TRUSTED_PROXIES: 172.29.80.2
    networks: [default, proxy]

  proxy:
    image: caddy:2
    restart: unless-stopped
    environment: { REGISTRY_HOST: '${REGISTRY_HOST:-localhost}' }
    ports: ['80:80', '443:443']
    volumes: ['./packaging/compose/Caddyfile:/etc/caddy/Caddyfile:ro', 'proxy:/data']
    networks: { proxy: { ipv4_address: 172.29.80.2 } }

  prometheus:
    image: prom/prometheus:v3.5.0
    restart: unless-stopped
    ports: ['127.0.0.1:9090:9090']
    volumes:
      - ./packaging/compose/prometheus.yaml:/etc/prometheus/prometheus.yml:ro
      - ./monitoring/alerts.yaml:/etc/prometheus/alerts.yaml:ro
      - prometheus:/prometheus

# The primary trusts one address, which no other container is given.
networks:
  proxy: { ipam: { config: [{ subnet: 172.29.80.0/24, ip_range: 172.29.80.128/25 }] } }

volumes: { s3: {}, proxy: {}, prometheus: {} }
