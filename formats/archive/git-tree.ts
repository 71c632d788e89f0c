/**
 * Lists the files of a commit in the way that a client's `git clone` learns them, which is the same at every forge: by version 2 of Git's
 * protocol (gitprotocol-v2), or from the loose objects of a repository on a plain web server. Throws `upstream`, `invalid` and `too_large`.
 */
import type { FileLocator } from '../../protocol/format/upstream.js'
import { Budget } from '../../protocol/runtime/reading/budget.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { type GitHash, inflated, malformedGitData, readPack } from './git-pack.js'

export interface CommittedFile {
  id: string
  /** The type and permissions of Unix. */
  mode: number
  isSubmodule: boolean
}

/** undefined: the forge does not have the object in this form. */
type ReadGitObject = (id: string) => Promise<Buffer | undefined>

const VERSION_2 = { 'git-protocol': 'version=2' }
/** A forge that cannot filter sends the contents of the files, too. */
const MOST_BYTES = 32 * 1024 * 1024
const MOST_ENTRIES = 100_000

export function hashOfId(id: string): GitHash {
  return id.length === 40 ? 'sha1' : 'sha256'
}

/** The files by their paths. undefined: the forge offers neither way. */
export async function committedFiles(
  get: FileLocator['get'],
  project: string,
  commit: string,
): Promise<Map<string, CommittedFile> | undefined> {
  return (await readCommit(get, project, commit, false))?.files
}

/**
 * The commit that a tag, a branch or HEAD names, or that one of those has, by the first digits of its id. undefined: the project has none.
 * Both of Git's ways over HTTP list them alike.
 */
export async function commitNamed(get: FileLocator['get'], project: string, name: string): Promise<string | undefined> {
  const listed = await get(`${project}/info/refs?service=git-upload-pack`, undefined, MOST_BYTES)
  const references = [`tags/${name}^{}`, `tags/${name}`, `heads/${name.replace(/^origin\//, '')}`]
  for (const line of name === 'HEAD' ? ['HEAD\0'] : references.map((one) => `refs/${one}\n`))
    for (const separator of ' \t') {
      const end = listed?.body.indexOf(separator + line) ?? -1
      if (end >= 40) return listed?.body.toString('latin1', end - 40, end)
    }
  if (!/^[0-9a-f]{7,39}$/.test(name)) return undefined
  const ids = listed?.body.toString('latin1').match(new RegExp(`${name}[0-9a-f]{${40 - name.length}}(?=[ \\t])`, 'g'))
  return new Set(ids).size === 1 ? ids?.[0] : undefined
}

/** With `withContents`, `read` gives the contents of the files, too. */
export async function readCommit(
  get: FileLocator['get'],
  project: string,
  commit: string,
  withContents: boolean,
): Promise<{ files: Map<string, CommittedFile>; read: ReadGitObject } | undefined> {
  const greeting = await get(`${project}/info/refs?service=git-upload-pack`, { headers: VERSION_2 }, MOST_BYTES)
  if (!greeting) return undefined
  const offer = greeting.body.toString('latin1', 0, 4096)
  // A project that was renamed redirects, and a POST could not follow.
  const read = offer.includes('version 2')
    ? await fromPack(get, new URL('../git-upload-pack', greeting.url).href, commit, offer, withContents)
    : fromLooseObjects(get, new URL('../objects/', greeting.url).href)
  const idIn = async (object: string, field: RegExp) =>
    field.exec((await read(object))?.toString('latin1', 0, 80) ?? '')?.[1]
  // Like Git, this takes the id of an annotated tag for that of its commit.
  const top =
    (await idIn(commit, /^tree (\w+)/)) ?? (await idIn((await idIn(commit, /^object (\w+)/)) ?? commit, /^tree (\w+)/))
  const files = top === undefined ? undefined : await filesBelow(top, read)
  return files && { files, read }
}

async function fromPack(
  get: FileLocator['get'],
  url: string,
  commit: string,
  offer: string,
  withContents: boolean,
): Promise<ReadGitObject> {
  const lines = (...texts: (string | false)[]) =>
    texts.map((text) => (text ? `${(text.length + 5).toString(16).padStart(4, '0')}${text}\n` : '')).join('')
  const command = lines('command=fetch', offer.includes('object-format=') && `object-format=${hashOfId(commit)}`)
  const filter = !withContents && /\bfilter\b/.test(offer) && 'filter blob:none'
  const body = Buffer.from(`${command}0001${lines(`want ${commit}`, 'deepen 1', filter, 'no-progress', 'done')}0000`)
  const headers = { ...VERSION_2, 'content-type': 'application/x-git-upload-pack-request' }
  const reply = await get(url, { headers, body }, MOST_BYTES)
  const objects = reply && (await readPack(packIn(reply.body), hashOfId(commit), withContents))
  return async (id) => objects?.get(id)?.content
}

/** Each packet begins with its length in four hexadecimal digits. Those with a part of the pack go on with the byte 1. */
function packIn(reply: Buffer): Buffer {
  const budget = new Budget("The forge's answer", { packets: 100_000 })
  const parts: Buffer[] = []
  for (let at = 0; at < reply.length;) {
    budget.spend('packets')
    const length = Number.parseInt(reply.toString('latin1', at, at + 4), 16)
    if (Number.isNaN(length)) throw malformedGitData()
    if (length > 4 && reply[at + 4] === 1) parts.push(reply.subarray(at + 5, at + length))
    at += Math.max(length, 4)
  }
  return Buffer.concat(parts)
}

function fromLooseObjects(get: FileLocator['get'], folder: string): ReadGitObject {
  const budget = new Budget('The Git repository', { requests: 1000, 'unpacked bytes': MOST_BYTES })
  return async (id) => {
    budget.spend('requests')
    const reply = await get(`${folder}${id.slice(0, 2)}/${id.slice(2)}`, undefined, MOST_BYTES)
    if (!reply) return undefined
    const { content } = await inflated(reply.body)
    budget.spend('unpacked bytes', content.length)
    return content.subarray(content.indexOf(0) + 1)
  }
}

/** An entry of a tree is a mode, a space, a name, a zero byte and an id. */
async function filesBelow(top: string, read: ReadGitObject): Promise<Map<string, CommittedFile> | undefined> {
  const budget = new Budget('The commit', { entries: MOST_ENTRIES, 'characters in names': 16_000_000 })
  const files = new Map<string, CommittedFile>()
  const folders: [prefix: string, id: string][] = [['', top]]
  for (const [prefix, folder] of folders) {
    const tree = await read(folder)
    if (!tree) return undefined
    for (let at = 0; at < tree.length;) {
      if (pace.isDue) await pace.rest()
      const [space, zero] = [tree.indexOf(' ', at), tree.indexOf(0, at)]
      const end = zero + 1 + top.length / 2
      if (space < 0 || zero < space || end > tree.length) throw malformedGitData()
      const mode = Number.parseInt(tree.toString('latin1', at, space), 8)
      const [path, id] = [prefix + tree.toString('utf8', space + 1, zero), tree.toString('hex', zero + 1, end)]
      budget.spend('entries')
      budget.spend('characters in names', path.length)
      if (mode === 0o040000) folders.push([`${path}/`, id])
      else files.set(path, { id, mode, isSubmodule: mode === 0o160000 })
      at = end
    }
  }
  return files
}
