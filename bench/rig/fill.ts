/**
 * Publishes many small versions directly into the database of a stopped primary. The log entries and rows are those of real publishes,
 * without the earlier versions of the packages' rows and without the blobs. The product's code creates one template of each row, and the
 * database fills in a million of them within minutes.
 */
import { join } from 'node:path'
import pg from 'pg'
import { openEmbedded } from '../../primary/database/postgres/embedded.js'
import { PostgresRows } from '../../primary/database/postgres/rows.js'
import { encodeChange } from '../../protocol/contract/log/entry.js'
import type { Change } from '../../protocol/contract/records/changes.js'
import type { Digest } from '../../protocol/contract/records/files.js'
import { ChangeBatch } from '../../protocol/stores/metadata/batch.js'
import { MetadataState } from '../../protocol/stores/metadata/state.js'
import { MemoryRows } from '../../test/support/memory-ledger.js'

const VERSIONS_PER_PACKAGE = 100
const AT = '2026-01-01T00:00:00.000Z'
const SIZE = 20_000
/** Placeholder for the number of the change. */
const NUMBER = 987_654_321
const NAME = '{name}'
const VERSION = '{version}'
const PATH = `${NAME}/-/${NAME}-${VERSION}.tgz`

/** The values that differ between versions number $1 up to $2, which follow change number $3. */
const VERSIONS = `(select n, $3::bigint + n - $1 + 1 as number, name, version, encode(hash, 'hex') as hex,
    translate(encode(hash, 'base64'), E'\\n', '') as base64
  from (select n, name, version, sha512(convert_to(name || version, 'UTF8')) as hash
    from (select n, 'filled-' || n / ${VERSIONS_PER_PACKAGE} as name, '1.' || n % ${VERSIONS_PER_PACKAGE} || '.0' as version
      from generate_series($1::bigint, $2::bigint - 1) as n offset 0) as named offset 0) as hashed offset 0) as versions`
const LOG = `insert into log (number, epoch, scope, at, salt, leaf, body)
  select number, $4, $5, $6, salt, sha256('\\x00' || salt || body), body from (
    select number, uuid_send(gen_random_uuid()) as salt, convert_to(${marked('$7')}, 'UTF8') as body from ${VERSIONS} offset 0) as entry`
/** Rows for each version whose number ends a group of $9, and for the last one. */
const ROWS = `insert into record (kind, scope, name, sub, since, value)
  select $4, $5, ${marked('$6')}, ${marked('$7')}, number, ${marked('$8')} from ${VERSIONS} where (n + 1) % $9 = 0 or n = $2 - 1`

/** An SQL expression that replaces the placeholders of a template by a version's values. */
function marked(text: string): string {
  const marks = {
    [NAME]: 'name',
    [VERSION]: 'version',
    [NUMBER]: 'number::text',
    '{digest}': 'left(hex, 64)',
    '{root}': 'right(hex, 64)',
    '{sha1}': 'left(hex, 40)',
    '{sha512}': 'hex',
    '{integrity}': 'base64',
  }
  return Object.entries(marks).reduce((sql, [mark, is]) => `replace(${sql}, '${mark}', ${is})`, `${text}::text`)
}

/**
 * Adds the versions from number `from`, the first one of a package, up to but not including `to`. `dir` is the primary's data directory. Returns the
 * size of the new log entries in bytes.
 */
export async function fill(dir: string, repository: string, from: number, to: number): Promise<number> {
  if (from % VERSIONS_PER_PACKAGE !== 0) throw new Error(`version ${from} is in the middle of a package`)
  const server = await openEmbedded(join(dir, 'postgres'))
  const pool = new pg.Pool({ connectionString: server.url, max: 4 })
  // The server may close a connection before the pool does.
  pool.on('error', () => undefined)
  try {
    const { rows } = await pool.query<{ epoch: string; number: string }>('select epoch, number from head')
    const head = { epoch: Number(rows[0]?.epoch), number: Number(rows[0]?.number) }
    const record = (await MetadataState.open(new PostgresRows(pool), head)).repository(repository)
    if (!record) throw new Error(`there is no repository ${repository}`)
    const change = publish(record.scope)
    const text = Buffer.from(encodeChange(change)).toString('utf8')
    const inserts = [pool.query(LOG, [from, to, head.number, head.epoch, record.scope, AT, text])]
    const batch = new ChangeBatch(new MemoryRows())
    for (const { key, value } of await batch.add([{ change, number: NUMBER }])) {
      const each = key.table === 'file' || key.table === 'version' ? 1 : VERSIONS_PER_PACKAGE
      const json = JSON.stringify(value).replace('"versions":1', `"versions":${Math.min(each, to - from)}`)
      inserts.push(pool.query(ROWS, [from, to, head.number, key.table, key.scope, key.name, key.sub, json, each]))
    }
    await Promise.all(inserts)
    await pool.query('update head set number = $1', [head.number + to - from])
    const usage = `insert into usage as now (scope, bytes) values ($1, $2) on conflict (scope) do update set bytes = now.bytes + $2`
    await pool.query(usage, [record.scope, (to - from) * SIZE])
    const size = 'select sum(octet_length(body) + octet_length(salt)) as bytes from log where number > $1'
    const { rows: sizes } = await pool.query<{ bytes: string }>(size, [head.number])
    return Number(sizes[0]?.bytes ?? 0)
  } finally {
    await pool.end()
    await server.stop()
  }
}

function publish(scope: string): Change {
  const stored = {
    digest: '{digest}' as Digest,
    size: SIZE,
    root: '{root}',
    hashes: { sha1: '{sha1}', sha512: '{sha512}' },
  }
  const meta = JSON.stringify({
    dist: { tarball: PATH, shasum: '{sha1}', integrity: 'sha512-{integrity}' },
    name: NAME,
    version: VERSION,
    dependencies: { semver: '^7.6.0', yaml: '^2.5.0' },
    _id: `${NAME}@${VERSION}`,
    description: 'One of many records',
  })
  const manifest = { package: NAME, version: VERSION, files: [{ path: PATH, ...stored }], meta, publishedAt: AT }
  return { kind: 'publish', manifest, tags: ['latest'], scope, at: AT, by: 'bench' }
}
