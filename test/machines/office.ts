/** A fleet with private npm repositories and a developer, who approves the log-ins of machines in the console. */
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Credential } from '../../deploy/credentials.js'
import { type CommandResult, cairnAt, type LaptopOptions } from '../deploy/connect/laptop.js'
import { type ConsoleSession, consoleSession, type Fields } from '../support/console-session.js'
import { type FleetDraft, type TestFleet, testFleet } from '../support/fleet.js'
import { keepSecrets } from '../support/heard.js'
import { publishDocument } from '../support/npm-package.js'

export const PASSWORD = 'what ann types every morning'
export const CODE = /\b[A-Z]{4}-[A-Z]{4}\b/

/** ann is an administrator, so that every limit which a test sees comes from a token. */
export async function officeFleet(draft: FleetDraft): Promise<{ fleet: TestFleet; ann: ConsoleSession }> {
  const fleet = await testFleet(draft)
  for (const key of ['team', 'other']) await fleet.api('POST', '/api/v1/repositories', { key, format: 'npm' })
  const all = { key: 'all', format: 'npm', repo_type: 'virtual', members: ['team', 'other'], publish_to: 'team' }
  await fleet.api('POST', '/api/v1/repositories', all)
  await fleet.api('POST', '/api/v1/users', { username: 'ann', password: PASSWORD, is_admin: true })
  await fleet.settled()
  return { fleet, ann: await consoleSession(fleet.primaryUrl, 'ann', PASSWORD) }
}

export interface Approver {
  onOutput(text: string): void
  /** The pages that have asked for a decision. */
  pages(): Promise<string[]>
}

/** Types each code that a program shows, and answers with the next of the forms. */
export function approver(session: ConsoleSession, ...answers: Fields[]): Approver {
  const seen = new Map<string, Promise<string>>()
  const decide = async (user_code: string): Promise<string> => {
    const answer = answers.shift() ?? { do: 'deny' }
    const question = await session.post('/admin/connect', { do: 'find', user_code: user_code.toLowerCase() })
    const outcome = await session.post('/admin/connect', { do: 'approve', user_code, ...answer })
    assert.equal(outcome.status, 200, outcome.text)
    return question.text
  }
  return {
    onOutput: (text) => {
      const [code] = CODE.exec(text) ?? []
      if (code !== undefined && !seen.has(code)) seen.set(code, decide(code))
    },
    pages: () => Promise.all(seen.values()),
  }
}

export async function succeedsAt(home: string, args: string[], options?: LaptopOptions): Promise<string> {
  const { code, output }: CommandResult = await cairnAt(home, args, options)
  assert.equal(code, 0, output)
  return output
}

export async function storedLogin(home: string): Promise<Credential> {
  const all: Record<string, Credential> = JSON.parse(
    await readFile(join(home, '.config/cairn/credentials.json'), 'utf8'),
  )
  keepSecrets(all)
  return Object.values(all).at(-1) ?? assert.fail('There is no log-in')
}

/** The token that npm sends to a repository. */
export async function npmToken(home: string, site: string, key = 'all'): Promise<string | undefined> {
  const start = `${site.replace(/^https?:/, '')}/repository/${key}/:_authToken=`
  const lines = (await readFile(join(home, '.npmrc'), 'utf8')).split('\n')
  return lines.find((line) => line.startsWith(start))?.slice(start.length)
}

export async function statusWith(
  token: string | undefined,
  method: string,
  url: string,
  body?: unknown,
): Promise<number> {
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' }
  const reply = await fetch(url, { method, headers, ...(body !== undefined && { body: JSON.stringify(body) }) })
  await reply.arrayBuffer()
  return reply.status
}

let published = 0

/** What the registry lets a token do. */
export async function rightsOf(token: string | undefined, site: string): Promise<string[]> {
  const publishTo = (key: string) => {
    const name = `made-${published++}`
    return statusWith(token, 'PUT', `${site}/repository/${key}/${name}`, publishDocument({ name, version: '1.0.0' }))
  }
  const tried = {
    read: await statusWith(token, 'GET', `${site}/repository/all/-/whoami`),
    team: await publishTo('team'),
    other: await publishTo('other'),
    administer: await statusWith(token, 'GET', `${site}/api/v1/users`),
    'make tokens': await statusWith(token, 'POST', `${site}/api/v1/auth/tokens`, { name: 'made', scopes: ['read'] }),
  }
  return Object.entries(tried).flatMap(([right, status]) => (status < 300 ? right : []))
}
