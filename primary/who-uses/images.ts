/**
 * Reads the images that are in line, one layer at a time, and adds what is installed in them to their ingredients. An image waits until
 * its own repository has all its layers: a manifest can name any digest, also that of somebody else's layer.
 */
import type pg from 'pg'
import { RegistryError } from '../../protocol/errors.js'
import type { Format } from '../../protocol/format.js'
import type { Blobs } from '../../protocol/ports.js'
import type { StoredBlob } from '../../protocol/records.js'
import { deadline } from '../../protocol/runtime/deadline.js'
import type { SubjectKey } from '../advisories/subject-table.js'
import { inTransaction } from '../database/postgres/transaction.js'
import { addIngredients, type IngredientOwner, namesOf } from './ingredient-table.js'
import { type LayerContents, packagesIn, readLayer } from './layers.js'

export interface ImageReaderParts {
  pool: pg.Pool
  blobs: Pick<Blobs, 'open'>
  formats: readonly Format[]
  /** Called with the names of ingredients that were added. */
  onAdded: (keys: string[]) => void
  ending: AbortSignal
}

type UnreadImage = SubjectKey & { layers: string[]; details: string }

const LAYER_MS = 30 * 60_000
const LAYER_IN_SCOPE = `from record where kind = 'file' and until is null and digest = layer and scope = image.scope`
/** Trying again would not help. */
const LASTING = ['invalid', 'too_large', 'missing', 'corrupt']

/** Reads all images that can be read. */
export async function readImages(parts: ImageReaderParts): Promise<void> {
  const { pool, ending } = parts
  for (;;) {
    const { rows } = await pool.query<UnreadImage>(
      `select scope, package, version, layers, details from unread_image as image
       where problem is null and not exists (select from unnest(layers) as layer where not exists (select ${LAYER_IN_SCOPE}))
       limit 100`,
    )
    if (rows.length === 0) return
    for (const image of rows) {
      ending.throwIfAborted()
      await readImage(parts, image).catch(async (error: unknown) => {
        if (ending.aborted || !(error instanceof RegistryError && LASTING.includes(error.kind))) throw error
        await pool.query('update unread_image set problem = $4 where scope = $1 and package = $2 and version = $3', [
          ...[image.scope, image.package, image.version],
          error.message.replaceAll('\0', ''),
        ])
      })
    }
  }
}

async function readImage(parts: ImageReaderParts, { layers: digests, details, ...key }: UnreadImage): Promise<void> {
  const layers: LayerContents[] = []
  for (const digest of digests) layers.push(await contentsOf(parts, key.scope, digest))
  const release = layers.findLast((layer) => layer.release !== undefined)?.release
  const owner = JSON.parse(details) as IngredientOwner
  const ingredients = packagesIn(layers).flatMap(({ format: name, place, ...found }) => {
    const format = parts.formats.find((one) => one.name === name)
    const releases = format?.advisories?.distribution && release !== undefined ? { releases: [release] } : {}
    const rows = format ? namesOf(format, found, { ...owner, place, ...releases }) : []
    return rows.map((row) => ({ ...key, kind: 'contains' as const, ...row }))
  })
  await inTransaction(parts.pool, async (client) => {
    // The image may have been removed meanwhile.
    const { rowCount } = await client.query(
      'delete from unread_image where scope = $1 and package = $2 and version = $3',
      [key.scope, key.package, key.version],
    )
    if (rowCount === 1) await addIngredients(client, ingredients)
  })
  parts.onAdded(ingredients.map((one) => one.key))
}

async function contentsOf({ pool, blobs, formats, ending }: ImageReaderParts, scope: string, digest: string) {
  const known = await pool.query<{ contents: string }>('select contents from layer_contents where digest = $1', [
    digest,
  ])
  if (known.rows[0]) return JSON.parse(known.rows[0].contents) as LayerContents
  const { rows } = await pool.query<{ value: string }>(
    "select value from record where kind = 'file' and until is null and digest = $1 and scope = $2 limit 1",
    [digest, scope],
  )
  if (!rows[0]) throw new RegistryError('missing', 'A layer is not recorded')
  const bytes = await blobs.open(JSON.parse(rows[0].value) as StoredBlob, scope)
  const limit = deadline(LAYER_MS, ending)
  const contents = await readLayer(bytes, formats, limit).catch((cause: unknown) => {
    throw limit.aborted ? new RegistryError('too_large', 'A layer takes too long to read', { cause }) : cause
  })
  await pool.query('insert into layer_contents values ($1, $2) on conflict do nothing', [
    digest,
    JSON.stringify(contents),
  ])
  return contents
}

/** Forgets the layers that no repository has any more. */
export async function forgetLayers(pool: Pick<pg.Pool, 'query'>): Promise<void> {
  await pool.query(
    `delete from layer_contents as layer
     where not exists (select from record where kind = 'file' and until is null and record.digest = layer.digest
                       and value not like '%"removedAt":%')`,
  )
}
