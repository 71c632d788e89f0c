/** Applies the files that CAIRN_APPLY names. They are the operator's word, so they take over what other files own. */
import { randomUUID } from 'node:crypto'
import { RegistryError } from '../../../protocol/errors.js'
import { errorFields } from '../../../protocol/observe/log.js'
import type { UserRecord } from '../../../protocol/records/people.js'
import { type ApplyParts, apply } from './apply.js'
import { readConfiguration } from './files.js'

/** No account can have this name. */
const CAIRN: UserRecord = {
  id: 'cairn',
  name: 'cairn',
  email: '',
  admin: true,
  disabled: false,
  groups: [],
  createdAt: '',
}

/** Returns the problems, each with its file and line. It never throws, since a bad file must not keep the registry from serving. */
export async function applyAtStart(parts: ApplyParts, path: string): Promise<string[]> {
  const { settings, log, life } = parts
  const principal = { name: CAIRN.name, user: CAIRN, token: undefined }
  const origin = settings.publicUrls[0] ?? ''
  const applicant = { principal, id: randomUUID(), remote: '', origin, prefix: '', signal: life.ending }
  try {
    const { request, locate } = await readConfiguration(path, { folder: '.', environment: process.env })
    const result = await apply(parts, { ...request, prune: false, take_over: true }, applicant, false)
    const { changes, unchanged, notes, problems } = result
    if (problems.length === 0)
      log.info({ path, changed: changes.length, unchanged, notes: notes.slice(0, 100) }, 'the configuration is applied')
    return problems.map(locate)
  } catch (error) {
    if (error instanceof RegistryError) return [error.message]
    log.warn(errorFields(error), 'applying the configuration failed')
    return [`${path} could not be applied; the log says why`]
  }
}
