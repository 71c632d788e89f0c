# A primary on a Postgres of its own and two nodes that join it by themselves:
#
#     export CAIRN_ADMIN_PASSWORD=… CAIRN_DATABASE_PASSWORD=…
#     docker compose -f deploy/compose.yaml up --build --wait
#
# Primary: http://localhost:8080, nodes: http://localhost:8081 and 8082. `down -v` forgets everything.
# compose.services.yaml adds S3, Prometheus and TLS. The variables can stand in deploy/.env (admin/manual/operating/compose.md):
#
#     REGISTRY_HOST          the name of this machine, for clients and nodes on other machines
#     BACKUP_FOLDER          a folder for the backups, in place of the volume `backups`
#     CONFIGURATION          a file or folder for `cairn apply`, which the primary applies when it starts
#     PRIMARY_ENV_FILE       a file with further variables of the primary: settings, and the secrets of the configuration
#     COMPOSE_PROJECT_NAME   for a new installation only: the prefix of its containers and volumes
#
# This file has no `name:` on purpose. Volumes are named after the project, so existing installations would start again with empty ones.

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
  command: [node]
  depends_on: { primary: { condition: service_healthy } }

x-node-settings: &node-settings
  CAIRN_FLEET_URL: primary
  CAIRN_JOIN_SECRET_FILE: /join/secret
  CAIRN_MESH_PORT: 7000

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
    depends_on: { postgres: { condition: service_healthy }, join: { condition: service_completed_successfully } }
    env_file: ${PRIMARY_ENV_FILE:-/dev/null}
    environment:
      CAIRN_DATABASE_URL: postgres://cairn@postgres:5432/cairn
      # Outside the URL, a password may have any character.
      PGPASSWORD: ${CAIRN_DATABASE_PASSWORD:?set CAIRN_DATABASE_PASSWORD}
      CAIRN_ADMIN_PASSWORD: ${CAIRN_ADMIN_PASSWORD:?set CAIRN_ADMIN_PASSWORD}
      CAIRN_JOIN_SECRET_FILE: /join/secret
      # Join tokens carry this address to nodes on other machines. Without REGISTRY_HOST, they work in this network only.
      CAIRN_FLEET_URL: ${REGISTRY_HOST:-primary}
      CAIRN_PUBLIC_URLS: http://${REGISTRY_HOST:-localhost}:8080,http://localhost:8080,http://primary:8080
      CAIRN_BACKUP: ${CAIRN_BACKUP-/backups}
      CAIRN_APPLY: ${CONFIGURATION:+/configuration}
    ports: ['8080:8080', '9080:9080']
    volumes:
      - primary:/data
      - join:/join:ro
      - ${BACKUP_FOLDER:-backups}:/backups
      # A mistyped path must be an error, and not a new, empty folder.
      - { type: bind, source: '${CONFIGURATION:-/dev/null}', target: /configuration, read_only: true, bind: { create_host_path: false } }

  # Makes the secret with which the nodes join, once, and gives the folder for backups to the primary's user.
  join:
    <<: *cairn
    restart: 'no'
    user: root
    cap_add: [CHOWN, DAC_OVERRIDE]
    network_mode: none
    entrypoint: [sh, -euc]
    command:
      - |
        umask 077
        [ -s /join/secret ] || head -c 32 /dev/urandom | base64 > /join/secret
        chown node:node /join/secret
        chown node:node /backups || echo 'Make sure that user 1000 can write to BACKUP_FOLDER.'
    healthcheck: { disable: true }
    volumes: ['join:/join', '${BACKUP_FOLDER:-backups}:/backups']

  node-1:
    <<: *node
    environment:
      <<: *node-settings
      CAIRN_NAME: node-1
      CAIRN_PUBLIC_URLS: http://${REGISTRY_HOST:-localhost}:8081,http://localhost:8081
    ports: ['8081:8080']
    volumes: ['node-1:/data', 'join:/join:ro']

  node-2:
    <<: *node
    environment:
      <<: *node-settings
      CAIRN_NAME: node-2
      CAIRN_PUBLIC_URLS: http://${REGISTRY_HOST:-localhost}:8082,http://localhost:8082
    ports: ['8082:8080']
    volumes: ['node-2:/data', 'join:/join:ro']

volumes: { postgres: {}, primary: {}, backups: {}, join: {}, node-1: {}, node-2: {} }
