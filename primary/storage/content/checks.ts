/** The doctor's checks of the place where a primary keeps its files. */

import type { Diagnosis } from '../../../protocol/doctor/examine.js'
import { failedWith, failure, ok } from '../../../protocol/doctor/examine.js'
import type { PrimarySettings } from '../../../protocol/settings.js'
import { guard } from '../../network/guard.js'
import type { PrimaryStorage } from '../open.js'
import { S3Bucket } from '../s3/bucket.js'
import { OWNER } from '../s3/keys.js'
import { bucketLocation } from '../s3/location.js'
import { DISK, placeName, readPlace } from './place.js'

const REPAIR_BUCKET = 'Check the S3 service, the AWS_* credentials and CAIRN_STORAGE_ALLOW'

/** `problem`: what `/ready` has found. */
export async function checkContent(storage: PrimaryStorage, problem: string | undefined): Promise<Diagnosis[]> {
  if (problem !== undefined) return [failure(problem, REPAIR_BUCKET)]
  const url = (await readPlace(storage.pool))?.url ?? DISK
  return [ok(url === DISK ? 'The files are on the disk' : `The bucket ${placeName(url)} answers`)]
}

/** For a primary that does not run. */
export function checkUnopenedBucket(settings: PrimarySettings): Promise<Diagnosis[]> {
  return tryBucket(settings).catch(failedWith(REPAIR_BUCKET))
}

async function tryBucket({ storage: { place = DISK, allow } }: PrimarySettings): Promise<Diagnosis[]> {
  if (place === DISK) return []
  const bucket = await S3Bucket.open({ location: bucketLocation(place), guard: guard(allow), pauseMs: 20 })
  try {
    await bucket.text(OWNER)
    return [ok(`The bucket ${bucket.name} answers`)]
  } finally {
    bucket.close()
  }
}
