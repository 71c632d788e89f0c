/** Checks the tokens for publishing, which a client does not show when it is asked for its sources. The journal says where they stand. */

import { resolve } from 'node:path'
import { scopesWithin } from '../../../protocol/registry/access/scope.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { Client } from '../../client.js'
import type { Terminal } from '../../terminal.js'
import { entryIn, type FileEdit } from '../edits.js'
import { type MachineClient, userMachine } from '../installed.js'
import type { ConnectJournal } from '../journal.js'
import { tokensIn } from '../secrets.js'
import { refusalText } from './access.js'
import type { SourceJudge } from './judge.js'
import { readSettings } from './project.js'
import type { SourceVerdict } from './verdict.js'

type PublishingRow = SourceVerdict & { scope: string; address: string }

/** Returns a row for each file of the client into which a token for publishing was written. */
export async function checkPublishing(
  client: MachineClient,
  journal: ConnectJournal,
  judge: SourceJudge,
  terminal: Terminal,
): Promise<PublishingRow[]> {
  const site = judge.fleet.connected
  if (site === undefined || client.setup.publishes === undefined) return []
  const { host: own } = new URL(site)
  const abroad = judge.fleet.sites.map((one) => new URL(one).host)
  const rows: PublishingRow[] = []
  for (const path of publishingFiles(client, site, terminal)) {
    const edit = journal.files[path]
    if (!edit) continue
    // Entries for other offices have the token that reads, and matter only for lock files.
    const entries = edit.entries.filter(
      ({ after }) => after.includes(own) || !abroad.some((host) => after.includes(host)),
    )
    const ofNode = await judge.verdictOnNode(site)
    const verdict = ofNode.state === 'ok' ? await verdictOnFile(path, { ...edit, entries }, site) : ofNode
    if (verdict) rows.push({ ...ofNode, scope: 'publishing', address: path, ...verdict })
  }
  return rows
}

function publishingFiles({ setup }: MachineClient, site: string, terminal: Terminal): string[] {
  const repository = { base: `${site}/repository/any`, key: 'any', isLocal: false, isPublic: false }
  const tokens = { token: 'any', publishing: { token: 'any', keys: ['other'] } }
  try {
    const files = setup.files({ ...repository, ...tokens, site, otherSites: [], mirrors: [] }, userMachine(terminal))
    return files.map(({ path }) => resolve(terminal.folder, path))
  } catch (error) {
    if (error instanceof RegistryError) return []
    throw error
  }
}

/** Returns undefined if the file has got no token for publishing. */
async function verdictOnFile(
  path: string,
  { syntax, entries }: FileEdit,
  site: string,
): Promise<SourceVerdict | undefined> {
  let verdict: SourceVerdict | undefined
  try {
    const text = readSettings(path)
    for (const written of new Set(entries.flatMap(({ after }) => tokensIn(after)))) {
      const own = entries.filter(({ after }) => tokensIn(after).includes(written))
      const present = () => own.map(({ key }) => tokensIn(entryIn(text, syntax, key) ?? ''))
      const wanted = await scopesOf(written, site).catch((error: unknown) => {
        // A token that has ended matters only while it still stands in the file.
        if (present().some((tokens) => tokens.includes(written))) throw error
        return []
      })
      const writing = wanted.filter((scope) => scope.startsWith('write:'))
      if (writing.length === 0) continue
      for (const tokens of present()) {
        const held = await Promise.all(tokens.map((token) => scopesOf(token, site)))
        if (!held.some((scopes) => scopesWithin(writing, scopes)))
          return { state: 'unusable', detail: 'Its token for publishing was removed or replaced; run `cairn connect`' }
      }
      verdict = { state: 'ok' }
    }
    return verdict
  } catch (error) {
    if (!(error instanceof RegistryError)) throw error
    return { state: error.kind === 'unauthenticated' ? 'unusable' : 'unknown', detail: refusalText(error) }
  }
}

async function scopesOf(token: string, url: string): Promise<string[]> {
  return (await new Client({ url, token }).call('GET /auth/me')).token?.scopes ?? []
}
