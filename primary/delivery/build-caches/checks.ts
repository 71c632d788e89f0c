/** The doctor's checks of build caches, from their settings and the reports of all machines. */

import { PRIMARY_MACHINE } from '../../../protocol/contract/records/build-cache.js'
import { advice, type Diagnosis, orOk, warning } from '../../../protocol/process/doctor/examine.js'
import { cacheProblems } from '../../../protocol/registry/build-cache/observation.js'
import { type CacheReadParts, settingWarnings } from '../../../protocol/rest/resources/cache-reads.js'
import type { CacheReports } from './reports.js'

export function checkCaches(parts: CacheReadParts & { cacheReports: CacheReports }): Diagnosis[] {
  const { metadata, cacheReports: reports } = parts
  const caches = metadata.accessAll('buildCache')
  if (caches.length === 0) return []
  const unwritten = caches.flatMap((cache) =>
    settingWarnings(parts, cache).map((sentence) =>
      warning(sentence.replace(/\.$/, ''), 'Change the cache or its grants', `/admin/caches/${cache.key}`),
    ),
  )
  const ofMachines = reports.all().flatMap((report) => {
    const { machine, name } = report
    const isFiller = (key: string) => metadata.access('buildCache', key)?.fillers.includes(machine) !== false
    return cacheProblems(machine === PRIMARY_MACHINE ? 'The primary' : `Node ${name}`, report, isFiller)
  })
  const silence = reports.silence(caches.map(({ key }) => key))
  const silent = silence
    ? [advice(silence, 'Nodes report every minute, unless they are off, cut off or not upgraded')]
    : []
  return orOk([...unwritten, ...ofMachines, ...silent], 'No machine reports a problem with build caches')
}
