# A primary on a Postgres of its own and two nodes that join it by themselves:
#
#     export CAIRN_ADMIN_PASSWORD=… CAIRN_DATABASE_PASSWORD=…
#     docker compose -f deploy/compose.yaml up --build --wait
#
# Primary: http://localhost:8080, nodes: http://localhost:8081 and 8082. `down -v` forgets everything.
# For clients on other machines, set REGISTRY_HOST to the name of this one. compose.services.yaml adds S3, Prometheus and TLS.

x-cairn: &cairn
  image: cairn
  # The primary builds the image. A registry's image of that name would be a stranger's.
  pull_policy: never
  read_only: true
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']
  restart: unless-stopped
  stop_grace_period: 30s

x-node: &node
  <<: *cairn
  depends_on: { join: { condition: service_completed_successfully } }

services:
  postgres:
    image: postgres:18-bookworm
    restart: unless-stopped
    environment:
      POSTGRES_USER: cairn
      POSTGRES_DB: cairn
      POSTGRES_PASSWORD: ${CAIRN_DATABASE_PASSWORD:?set CAIRN_DATABASE_PASSWORD}
      POSTGRES_INITDB_ARGS: --encoding=UTF8 --locale=C
    volumes: ['postgres:/var/lib/postgresql']
    # Over TCP, because the server that sets up a new database listens on its socket only.
    healthcheck: { test: pg_isready -h 127.0.0.1 -U cairn, interval: 2s, retries: 30, start_period: 5m }

  primary:
    <<: *cairn
    build: { context: .., dockerfile: deploy/Dockerfile }
    command: [primary]
    depends_on: { postgres: { condition: service_healthy } }
    environment:
      CAIRN_DATABASE_URL: postgres://cairn@postgres:5432/cairn
      # Outside the URL, a password may have any character.
      PGPASSWORD: ${CAIRN_DATABASE_PASSWORD:?set CAIRN_DATABASE_PASSWORD}
      CAIRN_ADMIN_PASSWORD: ${CAIRN_ADMIN_PASSWORD:?set CAIRN_ADMIN_PASSWORD}
      CAIRN_FLEET_URL: primary
      CAIRN_PUBLIC_URLS: http://${REGISTRY_HOST:-localhost}:8080,http://primary:8080
    ports: ['8080:8080']
    volumes: ['primary:/data']

  # Makes a join token for each node, once. It may read the primary's data, where the token of the local administrator is.
  join:
    <<: *cairn
    restart: 'no'
    depends_on: { primary: { condition: service_healthy } }
    user: root
    cap_add: [CHOWN, DAC_OVERRIDE]
    entrypoint: [sh, -euc]
    command:
      - |
        export CAIRN_URL=http://primary:8080 CAIRN_TOKEN="$$(cat /data/part/local-admin-token)"
        for name in node-1 node-2; do
          mkdir -p /join/$$name
          [ -s /join/$$name/token ] || cairn node create $$name > /join/$$name/token
          chown -R node:node /join/$$name
        done
    healthcheck: { disable: true }
    volumes: ['primary:/data:ro', 'join:/join']

  node-1:
    <<: *node
    entrypoint: [sh, -euc]
    command: ['CAIRN_JOIN="$$(cat /join/node-1/token)" exec cairn node']
    environment: { CAIRN_MESH_PORT: 7000, CAIRN_PUBLIC_URLS: 'http://${REGISTRY_HOST:-localhost}:8081' }
    ports: ['8081:8080']
    volumes: ['node-1:/data', 'join:/join:ro']

  node-2:
    <<: *node
    entrypoint: [sh, -euc]
    command: ['CAIRN_JOIN="$$(cat /join/node-2/token)" exec cairn node']
    environment: { CAIRN_MESH_PORT: 7000, CAIRN_PUBLIC_URLS: 'http://${REGISTRY_HOST:-localhost}:8082' }
    ports: ['8082:8080']
    volumes: ['node-2:/data', 'join:/join:ro']

volumes: { postgres: {}, primary: {}, join: {}, node-1: {}, node-2: {} }
