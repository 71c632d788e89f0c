/** Opens the content store of a primary at the place where its bytes are. */

import { errorFields, type Logger } from '../../../protocol/process/observe/log.js'
import type { PrimarySettings } from '../../../protocol/process/settings.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { ContentStore } from '../../../protocol/stores/blobs/store.js'
import type { StoreAlarm } from './alarm.js'
import { MovableStore } from './movable-store.js'
import { type ContentPlace, DISK, placeName, readPlace, writePlace } from './place.js'
import { ContentPlaces, type ContentPlacesParts } from './places.js'

export interface OpenedContent {
  blobs: MovableStore
  places: ContentPlaces
  alarm: StoreAlarm
}

/** Throws `unavailable` if a bucket refuses the credentials, and `invalid` if its address is not allowed. */
export async function openContent(
  settings: Pick<PrimarySettings, 'data' | 'storage' | 'reverifySeconds'>,
  parts: ContentPlacesParts,
): Promise<OpenedContent> {
  const places = new ContentPlaces(settings, parts)
  await places.start()
  const { url, previous } = await placeNow(settings.storage.place, places, parts)
  if (url !== DISK)
    // A service that is away for a moment must not keep the primary from starting.
    await places.claim(url).catch((error: unknown) => {
      if (!(error instanceof RegistryError && error.code === 'bucket_unavailable')) throw error
      parts.log.error({ alarm: true, ...errorFields(error) }, 'the bucket with the files cannot be reached')
    })
  const blobs = new MovableStore(await places.open(url), await previousPlace(previous, places, parts.log))
  return { blobs, places, alarm: places.alarm }
}

/** The place before the last move. Only uploads that began there need it, so the primary also starts without it. */
async function previousPlace(
  url: string | undefined,
  places: ContentPlaces,
  log: Logger,
): Promise<ContentStore | undefined> {
  if (url === undefined) return undefined
  return places.open(url).catch((error: unknown) => {
    log.warn({ place: placeName(url), ...errorFields(error) }, 'the place where the files were before cannot be opened')
    return undefined
  })
}

/** The place in the database counts. The setting chooses the place of a new primary, and the way to a bucket. */
async function placeNow(
  chosen: string | undefined,
  places: ContentPlaces,
  { pool, log }: ContentPlacesParts,
): Promise<ContentPlace> {
  const known = await readPlace(pool)
  const place = known ?? { url: DISK, previous: undefined }
  if (chosen === undefined || chosen === place.url) return place
  const isNew = !known && (await isEmpty(places.disk))
  if (isNew || placeName(chosen) === placeName(place.url)) {
    if (isNew && chosen !== DISK) await places.claim(chosen)
    const renewed = { ...place, url: chosen }
    await writePlace(pool, renewed)
    return renewed
  }
  log.error(
    { alarm: true, place: place.url, chosen },
    `the files stay where they are, although CAIRN_STORAGE names another place; \`cairn storage move --to ${chosen}\` moves them`,
  )
  return place
}

async function isEmpty(store: ContentStore): Promise<boolean> {
  for await (const _ of store.list()) return false
  return true
}
