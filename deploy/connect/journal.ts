/** What `cairn connect` has chosen and changed, in `connect.json` of Cairn's folder. It holds tokens, so it is private. */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { z } from 'zod'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import { cairnFolder, type Home } from '../platform/home.js'
import { writePrivateFile } from '../platform/private-file.js'
import { fileEditSchema } from './edits.js'

const cacheSchema = z.object({
  key: z.string(),
  /** The build tools that should use it, and those of them that do. */
  tools: z.array(z.string()),
  connected: z.array(z.string()),
  mayWrite: z.boolean(),
  /** The files with their settings. */
  paths: z.array(z.string()),
})
export type ConnectedCache = z.output<typeof cacheSchema>

const journalSchema = z.object({
  connection: z
    .object({
      fleet: z.string(),
      /** The address that the user has named and logged in to. */
      registry: z.string(),
      /** The address that the clients use. */
      url: z.string(),
      /** All addresses that the fleet has vouched for. */
      addresses: z.array(z.string()),
      /** Those of them that are the primary's. */
      primaries: z.array(z.string()).default([]),
      /** The repositories in use. */
      repositories: z.array(z.string()),
      clients: z.array(z.string()),
      cache: cacheSchema.optional(),
      /** The user has named the clients, so others that are installed stay as they are. */
      hasNamedClients: z.boolean().default(false),
      /** The token from CAIRN_TOKEN, which serves the next time, too. */
      token: z.string().optional(),
      /** What `--refresh` repeats: the options `--node`, `--anonymous` and `--allow-http`. */
      node: z.string().optional(),
      isAnonymous: z.boolean().default(false),
      allowsHttp: z.boolean().default(false),
      /** A mark of the networks that the machine was in. */
      network: z.string().optional(),
    })
    .optional(),
  /** Edits by the paths of their files. */
  files: z.record(z.string(), fileEditSchema),
  /** Folders that were created for those files. */
  folders: z.array(z.string()),
})
export type ConnectJournal = z.output<typeof journalSchema>
export type LastConnection = ConnectJournal['connection']

export function readJournal(home: Home): ConnectJournal {
  const path = journalPath(home)
  if (!existsSync(path)) return { files: {}, folders: [] }
  const { data } = journalSchema.safeParse(jsonIn(readFileSync(path, 'utf8')))
  if (!data)
    throw new RegistryError('invalid', `${path} is damaged, so earlier changes cannot be undone; remove it to go on`)
  return data
}

export function writeJournal(home: Home, journal: ConnectJournal): void {
  const path = journalPath(home)
  if (journal.connection || Object.keys(journal.files).length > 0) writePrivateFile(path, JSON.stringify(journal), home)
  else rmSync(path, { force: true })
}

/** Keeps two commands from writing at once, as jobs on one runner might. */
export function withJournalLock(home: Home, work: () => void): void {
  const lock = `${journalPath(home)}.lock`
  mkdirSync(dirname(lock), { recursive: true, mode: 0o700 })
  try {
    writeFileSync(lock, '', { flag: 'wx' })
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
    throw new RegistryError('conflict', `Another \`cairn connect\` is writing; if none is running, remove ${lock}`)
  }
  try {
    work()
  } finally {
    rmSync(lock)
  }
}

function journalPath(home: Home): string {
  return join(cairnFolder(home), 'connect.json')
}
