/** `cairn prefetch` and `cairn ready`: prepare nodes to serve everything in a lock file while they are cut off, and check that they can. */
import { resolve } from 'node:path'
import { type Command, Option } from 'commander'
import { type LockedVersion, versionKey } from '../../protocol/format/lock-file.js'
import type { LockedVersionState } from '../../protocol/registry/lock-files/holding.js'
import { isWhole, type LockVerdict, sentenceOf, verdictOf } from '../../protocol/registry/lock-files/verdict.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { type Client, PRIMARY_TOO_OLD } from '../client.js'
import { loadClientFormats } from '../format-modules/setting.js'
import { askDirectly } from '../lock/direct.js'
import { Holder } from '../lock/holder.js'
import { readLockFile } from '../lock/lock-file.js'
import { type ClientFlags, connect, print, size, type Terminal } from '../terminal.js'
import { clientCommand } from './options.js'

interface LockFlags extends ClientFlags {
  repository: string
  node?: string
  all?: boolean
  platform?: string
  any?: boolean
  as?: string
}

interface Holding {
  found: LockedVersionState[]
  fetched: number
  fetchedBytes: number
}
type Judged = LockVerdict & Omit<Holding, 'found'> & { name: string }

interface NodeAway {
  name: string
  /** undefined: the primary says that it is not online. */
  reason: string | undefined
}

/** Failed versions are tried again, since an upstream may have limited the rate of requests. */
const PASSES = 3

export function readyCommand(terminal: Terminal): Command {
  return lockCommand(
    'ready',
    'show how much of a lock file a node could serve while cut off, and what is missing',
  ).action((file: string, flags: LockFlags) =>
    judge(file, flags, terminal, async (holder, locked) => ({
      found: await holder.ready(locked),
      fetched: 0,
      fetchedBytes: 0,
    })),
  )
}

export function prefetchCommand(terminal: Terminal): Command {
  return lockCommand('prefetch', 'make a node fetch everything in a lock file').action(
    (file: string, flags: LockFlags) =>
      judge(file, flags, terminal, (holder, locked) => prefetch(holder, locked, flags.any === true, terminal)),
  )
}

function lockCommand(name: string, summary: string): Command {
  return clientCommand(name, summary)
    .argument('<file>', "lock file of the repository's format, or a list of images")
    .requiredOption('--repository <key>', 'repository that the lock file is installed from')
    .addOption(new Option('--node <name>', 'a node of the fleet; --url must lead to the primary').conflicts('all'))
    .option('--all', 'every node of the fleet; --url must lead to the primary')
    .option('--platform <platform>', 'only files for this platform, such as linux/amd64')
    .option('--any', 'one file of each version is enough')
    .option(
      '--as <name>',
      'standard name of this kind of lock file, such as poetry.lock, if the file is named differently',
    )
}

async function judge(
  file: string,
  flags: LockFlags,
  terminal: Terminal,
  of: (holder: Holder, locked: readonly LockedVersion[]) => Promise<Holding>,
): Promise<void> {
  await loadClientFormats(terminal)
  const client = await connect(flags, terminal)
  const { repository, platform } = flags
  const { format } = await client.call('GET /repositories/{key}', { key: repository })
  const options = { format, name: flags.as, platform, withTools: true }
  const { locked, elsewhere, unchecked } = await readLockFile(resolve(terminal.folder, file), options)
  const ignored = unchecked.map((entry) => ({ ...entry, files: [] }))
  const use = async (name: string, asked: Client, node?: string): Promise<Judged> => {
    const { found, ...done } = await of(new Holder(name, asked, { repository, platform, node }), locked)
    return { name, ...verdictOf([...ignored, ...found], flags.any === true), ...done }
  }
  const isOne = flags.node === undefined && !flags.all
  const { results, away } = isOne
    ? { results: [await use(client.url, client)], away: [] }
    : await judgeNodes(client, flags.node, use)
  print(terminal, flags, { holders: results, elsewhere, away: away.map(({ name }) => name) }, () =>
    [...results.map(inWords), ...elsewhere.map((one) => `Not from a registry: ${one}`)].join('\n'),
  )
  throwIncomplete(results, away)
}

/** `only`: name or id of one node, whose error is thrown. undefined: all nodes, one after another. */
async function judgeNodes(
  primary: Client,
  only: string | undefined,
  use: (name: string, asked: Client, id?: string) => Promise<Judged>,
): Promise<{ results: Judged[]; away: NodeAway[] }> {
  const nodes = (await primary.all('GET /edge-nodes', { query: { limit: 1000 } })).filter(
    ({ status }) => status !== 'revoked',
  )
  const wanted = nodes.filter(({ id, name }) => only === undefined || id === only || name === only)
  if (wanted.length === 0)
    throw new RegistryError('missing', only === undefined ? 'There are no nodes' : `There is no node ${only}`)
  const results: Judged[] = []
  const away: NodeAway[] = []
  for (const node of wanted) {
    const { name } = node
    const directly = (error: unknown) => {
      if (!(error instanceof RegistryError) || error.code !== PRIMARY_TOO_OLD) throw error
      return askDirectly(primary, String(node.url), (asked) => use(name, asked))
    }
    try {
      if (node.status === 'online') results.push(await use(name, primary, node.id).catch(directly))
      else away.push({ name, reason: undefined })
    } catch (error) {
      if (only !== undefined || !(error instanceof RegistryError)) throw error
      away.push({ name, reason: error.message })
    }
  }
  return { results, away }
}

/** Fetches the versions, and then asks what is stored, since the cache may have had no space for everything. */
async function prefetch(
  holder: Holder,
  locked: readonly LockedVersion[],
  any: boolean,
  terminal: Terminal,
): Promise<Holding> {
  const done = { fetched: 0, fetchedBytes: 0 }
  const failed = new Map<string, LockedVersionState>()
  let left = [...locked]
  for (let pass = 1; pass <= PASSES && left.length > 0; pass++) {
    let versions = 0
    for await (const found of holder.prefetch(left)) {
      const files = found.files.filter(({ state }) => state === 'fetched')
      done.fetched += files.length
      done.fetchedBytes += files.reduce((sum, one) => sum + (one.size ?? 0), 0)
      if (isWhole(found, any)) failed.delete(versionKey(found))
      else failed.set(versionKey(found), found)
      say(terminal, `${holder.name}: ${++versions} of ${left.length} versions, ${size(done.fetchedBytes)} fetched`)
    }
    left = left.filter((one) => failed.has(versionKey(one)))
  }
  say(terminal, '')
  // The reason for a failed download says more than that the file is missing.
  const found = (await holder.ready(locked)).map((now) =>
    isWhole(now, any) ? now : (failed.get(versionKey(now)) ?? now),
  )
  return { found, ...done }
}

function say({ watched, err }: Terminal, words: string): void {
  if (watched) err.write(`\r\x1b[K${words}`)
}

function inWords({ name, versions, held, percent, missing, fetched, fetchedBytes }: Judged): string {
  const came = fetched === 0 ? '' : `; fetched ${fetched === 1 ? '1 file' : `${fetched} files`} (${size(fetchedBytes)})`
  return [...missing.map(sentenceOf), `${name} holds ${percent} % (${held} of ${versions} versions)${came}`].join('\n')
}

/** Throws `corrupt` if a file has other bytes than the lock file names, else `unavailable` if a node is away, else if anything is missing. */
function throwIncomplete(judged: readonly Judged[], away: readonly NodeAway[]): void {
  const lacking = judged.filter(({ missing }) => missing.length > 0)
  const differs = lacking.some(({ missing }) => missing.some((one) => one.differs))
  const names = lacking.map(({ name }) => name).join(', ')
  const absent = away.map(({ name, reason }) => (reason === undefined ? name : `${name} (${reason})`)).join(', ')
  const sentences = [
    ...(lacking.length === 0
      ? []
      : [
          differs
            ? `Files at ${names} are missing or differ from the lock file`
            : `Not everything in the lock file is stored by ${names}`,
        ]),
    ...(away.length === 0 ? [] : [`Not online: ${absent}`]),
  ].join('. ')
  if (differs) throw new RegistryError('corrupt', sentences)
  if (away.length > 0) throw new RegistryError('unavailable', sentences)
  if (lacking.length > 0) throw new RegistryError('invalid', sentences, { code: 'incomplete' })
}
