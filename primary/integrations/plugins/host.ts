/**
 * The calls that a plugin can make to the registry. Each call is checked against the manifest, and one that the administrator did not agree
 * to stops the run.
 */
import { z } from 'zod'
import { validate } from '../../../protocol/http/body.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { AdmissionCandidate } from '../../packages/admission/validator.js'
import { fetchFollowing, type PluginTransport } from './fetch.js'
import type { PluginRight } from './manifest.js'
import { type InstalledPlugin, sees } from './plugin.js'
import { READ_BYTES } from './sandbox/limits.js'
import type { RunHost } from './sandbox/thread.js'
import { isPlainUrl } from './settings.js'

export interface PluginStore {
  get(key: string): Promise<string | undefined>
  /** null removes the key. */
  set(key: string, json: string | null): Promise<void>
}

export interface HostParts {
  send: PluginTransport
  store: PluginStore
  release: (version: ApprovalRequest) => Promise<void>
}

export type ApprovalRequest = z.output<typeof approvalShape>

/** Finds the version that a run is about. undefined: there is none. */
export type VersionFiles = () => Promise<Pick<AdmissionCandidate, 'read' | 'entries' | 'readEntry'> | undefined>

/** Is told what a plugin asked for and did not get whole, in words that can follow "although". */
export type GapListener = (gap: string) => void

const MOST_ENTRIES = 10_000
const OWN_HEADERS = /^(?:host|connection|content-length|keep-alive|expect|upgrade|te|trailer|transfer-.*|proxy-.*)$/i

const name = z
  .string()
  .min(1)
  .max(4096)
  .regex(/^[^\0]*$/)
const key = name.max(256)
const approvalShape = z.object({
  repository: name,
  package: name,
  version: z
    .string()
    .max(512)
    .regex(/^[^\0]*$/),
  /** The files that the plugin has checked. A version that has others stays quarantined. */
  files: z.array(z.object({ sha256: z.string() })).optional(),
})
const requestShape = z.strictObject({
  method: z
    .string()
    .toUpperCase()
    .pipe(z.enum(['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE']))
    .default('GET'),
  headers: z
    .record(z.string().toLowerCase(), z.string().max(16_384))
    .refine((all) => !Object.keys(all).some((one) => OWN_HEADERS.test(one)), 'has one that the registry sets itself')
    .default({}),
  body: z.string().optional(),
})
const readShape = z.strictObject({
  entry: name.optional(),
  encoding: z.enum(['utf8', 'latin1', 'base64']).default('utf8'),
})

const entriesShape = z.strictObject({ named: z.array(name).max(100).optional() })

export function hostCalls(
  plugin: InstalledPlugin,
  parts: HostParts,
  files?: VersionFiles,
  onGap?: GapListener,
): RunHost['answer'] {
  const unread = (path: string) => (error: unknown) => {
    onGap?.(`${path} could not be read`)
    throw error
  }
  const need = (right: PluginRight) => {
    if (!plugin.manifest.may.includes(right)) throw denied(`It needs "${right}" in \`may\` of its manifest`)
  }
  return async (call, [first, second], signal) => {
    switch (call) {
      case 'fetch': {
        const url = new URL(validate(first, z.string().max(8192).refine(isPlainUrl, 'It must be http or https'), 'URL'))
        const request = { url, ...validate(second, requestShape, 'request') }
        const check = (next: URL) => refuseOtherHosts(plugin, next)
        const reply = await fetchFollowing(request, { send: parts.send, check, mostBytes: READ_BYTES }, signal)
        return { ...reply, body: reply.body.toString('utf8') }
      }
      case 'get':
        need('store')
        return parts.store.get(validate(first, key, 'key'))
      case 'set':
        need('store')
        return parts.store.set(validate(first, key, 'key'), validate(second, z.string().nullable(), 'value'))
      case 'read': {
        need('read-files')
        const path = validate(first, name, 'path')
        const { entry, encoding } = validate(second, readShape, 'second argument')
        const version = await files?.()
        const found = await (entry === undefined
          ? version?.read(path, READ_BYTES, signal)
          : version?.readEntry(path, entry, READ_BYTES, signal)
        )?.catch(unread(path))
        if (found && found.bytes.length < found.size)
          onGap?.(`it got only the beginning of ${entry ? `${entry} in ` : ''}${path}`)
        return found && { text: found.bytes.toString(encoding), isComplete: found.bytes.length === found.size }
      }
      case 'entries': {
        need('read-files')
        const archive = validate(first, name, 'path')
        const { named } = validate(second ?? {}, entriesShape, 'second argument')
        const found = await (await files?.())?.entries(archive, signal).catch(unread(archive))
        if (!found) return undefined
        const names = named && new Set(named.map((one) => one.toLowerCase()))
        const wanted = found.entries.filter(
          ({ path }) => names?.has(path.slice(path.lastIndexOf('/') + 1).toLowerCase()) ?? true,
        )
        const entries = wanted.slice(0, MOST_ENTRIES).map(({ path, size, isFile }) => ({ path, size, isFile }))
        const isComplete = found.isComplete && entries.length === wanted.length
        if (!isComplete) onGap?.(`it got only a part of the entries of ${archive}`)
        return { entries, isComplete }
      }
      case 'release': {
        need('release')
        const version = validate(first, approvalShape, 'version')
        if (!sees(plugin, version.repository))
          throw denied('It tried to approve a version in a repository that it was not given')
        return parts.release(version)
      }
      default:
        throw denied('It called a function that the host does not have')
    }
  }
}

function refuseOtherHosts({ manifest, settings }: InstalledPlugin, url: URL): void {
  const isNamed = manifest.hosts.some((host) =>
    host.startsWith('*.') ? url.host.endsWith(host.slice(1)) : url.host === host,
  )
  const isSet = Object.entries(settings).some(
    ([setting, value]) => manifest.settings[setting]?.type === 'url' && new URL(String(value)).origin === url.origin,
  )
  if (!isNamed && !isSet) throw denied(`It asked for ${url.host}, which is not among its hosts`)
}

function denied(sentence: string): RegistryError {
  return new RegistryError('forbidden', sentence)
}
