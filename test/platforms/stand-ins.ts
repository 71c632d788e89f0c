/**
 * Images under the names that the Compose files use, since tests pull nothing. Each has this machine's build of the real program, and
 * starts it as the published image does.
 */
import { mkdir, realpath, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { built, type Client, program, succeeds } from '../clients/client.js'
import { docker, scratch, withEngine } from './engine.js'

/** Like the published image, it first runs a server without TCP to create the database. */
const START_POSTGRES = `
data=/var/lib/postgresql/18/docker
if [ ! -e $data/PG_VERSION ]; then
  printf %s "$POSTGRES_PASSWORD" >/tmp/password
  initdb -D $data -U "$POSTGRES_USER" --pwfile /tmp/password $POSTGRES_INITDB_ARGS
  echo 'host all all all scram-sha-256' >>$data/pg_hba.conf
  pg_ctl -D $data -o "-c listen_addresses=''" -w -t 600 start
  createdb -U "$POSTGRES_USER" "$POSTGRES_DB"
  pg_ctl -D $data -w -t 600 stop
fi
exec postgres -D $data -c listen_addresses='*'
`

export async function buildPostgres(): Promise<void> {
  const folder = await folderWith('postgres', '/usr/lib/postgresql/18')
  await writeFile(join(folder, 'start'), START_POSTGRES)
  await build('postgres:18-bookworm', folder, [
    'COPY program /usr/lib/postgresql/18',
    'COPY start /start',
    'RUN install -d -o node /var/lib/postgresql',
    'ENV PATH=/usr/lib/postgresql/18/bin:$PATH',
    'USER node',
    'STOPSIGNAL SIGINT',
    'ENTRYPOINT ["sh", "-e", "/start"]',
  ])
}

export async function buildServices(): Promise<void> {
  await buildOf('versity/versitygw:v1.8.0', built('versitygw'), [])
  await buildOf('caddy:2', program('caddy'), [
    'ENV XDG_DATA_HOME=/data',
    'CMD ["run", "--config", "/etc/caddy/Caddyfile", "--adapter", "caddyfile"]',
  ])
  await buildOf('prom/prometheus:v3.5.0', program('prometheus'), [
    'CMD ["--config.file=/etc/prometheus/prometheus.yml", "--storage.tsdb.path=/prometheus"]',
  ])
}

async function buildOf(tag: string, { name, command }: Client, lines: string[]): Promise<void> {
  if (!command) throw new Error(`${name} is not installed; .ci/install installs it`)
  const folder = await folderWith(name, await realpath(command[0]))
  await build(tag, folder, [`COPY program /usr/bin/${name}`, `ENTRYPOINT ["${name}"]`, ...lines])
}

async function folderWith(name: string, path: string): Promise<string> {
  const folder = join(scratch, name)
  await mkdir(folder)
  await succeeds(program('cp'), ['-a', path, join(folder, 'program')], withEngine())
  return folder
}

/** Cairn's image is only the base because it is there. */
async function build(tag: string, folder: string, lines: string[]): Promise<void> {
  const start = ['FROM cairn:without-postgres', 'USER root', 'HEALTHCHECK NONE']
  await writeFile(join(folder, 'Dockerfile'), [...start, ...lines].join('\n'))
  await docker('build', '--quiet', '--tag', tag, folder)
}
