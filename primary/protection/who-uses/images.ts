/**
 * Reads the queued images, one layer at a time, and adds what is installed in them to the table of dependencies. An image waits until
 * its own repository has all its layers: a manifest can name any digest, also that of somebody else's layer.
 */
import type pg from 'pg'
import type { Blobs } from '../../../protocol/blobs/store.js'
import { RegistryError } from '../../../protocol/errors.js'
import type { Format } from '../../../protocol/format.js'
import type { StoredBlob } from '../../../protocol/records/files.js'
import { inTransaction } from '../../database/postgres/transaction.js'
import type { SubjectKey } from '../advisories/subject-table.js'
import { addDependencies, type DependencyRow, type DependentVersion, namesOf } from './dependency-table.js'
import { imageBudget } from './image-budget.js'
import { inventoryOf, type PackageInImage } from './image-inventory.js'
import { type LayerStore, TOO_SLOW } from './layer-store.js'

export interface ImageReaderParts {
  pool: pg.Pool
  blobs: Pick<Blobs, 'open'>
  layers: Pick<LayerStore, 'contentsOf'>
  /** The ecosystems whose packages are looked for. */
  formats: readonly Format[]
  /** Called with the keys of the packages that were added to the table. */
  onAdded: (keys: string[]) => void
  ending: AbortSignal
}

type UnreadImage = SubjectKey & { layers: string[]; details: string }

const THE_IMAGE = 'where scope = $1 and package = $2 and version = $3'
const LAYER_IN_SCOPE = `from record where kind = 'file' and until is null and digest = layer and scope = image.scope`
/** Kinds of errors that a retry would not cure. */
const LASTING = ['invalid', 'too_large', 'missing', 'corrupt']
const PACKAGES_AT_ONCE = 1000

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
        if (ending.aborted || !(error instanceof RegistryError)) throw error
        if (!LASTING.includes(error.kind) && error.message !== TOO_SLOW) throw error
        await pool.query(`update unread_image set problem = $4 ${THE_IMAGE}`, [
          ...[image.scope, image.package, image.version],
          error.message.replaceAll('\0', ''),
        ])
      })
    }
  }
}

/** Queues the images again that only missed a deadline. Returns whether there were any. */
export async function retrySlowImages(pool: pg.Pool): Promise<boolean> {
  const { rowCount } = await pool.query('update unread_image set problem = null where problem = $1', [TOO_SLOW])
  return rowCount !== 0
}

async function readImage(parts: ImageReaderParts, { layers, details, ...key }: UnreadImage): Promise<void> {
  const layerOf = (digest: string) => contentsOf(parts, key.scope, digest)
  const { packages, release, problem } = await inventoryOf(layers, layerOf, imageBudget())
  const owner = JSON.parse(details) as DependentVersion
  const rowsOf = ({ format: name, place, ...found }: PackageInImage): DependencyRow[] => {
    const format = parts.formats.find((one) => one.name === name)
    const releases = format?.advisories?.distribution && release !== undefined ? { releases: [release] } : {}
    const rows = format && found.version !== '' ? namesOf(format, found, { ...owner, place, ...releases }) : []
    return rows.map((row) => ({ kind: 'contains', ...key, ...row }))
  }
  const added: string[] = []
  await inTransaction(parts.pool, async (client) => {
    // The image may have been removed meanwhile. With a layer that was read only in part, it still counts as unread.
    const values = [key.scope, key.package, key.version]
    const { rowCount } = await (problem === undefined
      ? client.query(`delete from unread_image ${THE_IMAGE}`, values)
      : client.query(`update unread_image set problem = $4 ${THE_IMAGE}`, [...values, problem.replaceAll('\0', '')]))
    for (let at = 0; rowCount === 1 && at < packages.length; at += PACKAGES_AT_ONCE) {
      const rows = packages.slice(at, at + PACKAGES_AT_ONCE).flatMap(rowsOf)
      await addDependencies(client, rows)
      for (const one of rows) added.push(one.key)
    }
  })
  parts.onAdded(added)
}

async function contentsOf({ pool, blobs, layers }: ImageReaderParts, scope: string, digest: string) {
  return layers.contentsOf(digest, async () => {
    const { rows } = await pool.query<{ value: string }>(
      "select value from record where kind = 'file' and until is null and digest = $1 and scope = $2 limit 1",
      [digest, scope],
    )
    if (!rows[0]) throw new RegistryError('missing', 'A layer is not recorded')
    return blobs.open(JSON.parse(rows[0].value) as StoredBlob, scope)
  })
}
