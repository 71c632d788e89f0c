/** Asks a fleet what an import has brought. */
import assert from 'node:assert/strict'
import type { ImportStatus } from '../../../protocol/rest/shapes/imports.js'
import type { TestFleet } from '../../support/fleet.js'
import { basic } from '../people-world.js'

export function visitorOf(fleet: TestFleet) {
  /** `authorization`: '' for none. */
  const ask = (path: string, authorization = fleet.admin, init: RequestInit = {}) =>
    fetch(new URL(path, `${fleet.primaryUrl}/repository/`), {
      ...init,
      headers: authorization ? { authorization } : {},
    })
  return {
    ask,
    async text(path: string): Promise<string> {
      const reply = await ask(path)
      assert.equal(reply.status, 200, path)
      return reply.text()
    },
    async status(path: string, authorization?: string, init?: RequestInit): Promise<number> {
      const reply = await ask(path, authorization, init)
      await reply.arrayBuffer()
      return reply.status
    },
    /** Sets a password, and returns the header that logs the user in. */
    async as(user: string): Promise<string> {
      await fleet.api('PUT', `/api/v1/users/${user}/password`, { password: 'a new password' })
      return basic(user, 'a new password')
    },
    async json(path: string): Promise<Record<string, unknown>> {
      return (await fleet.api('GET', `/api/v1/${path}`)) as Record<string, unknown>
    },
  }
}

/** All that a plan says, a sentence on each line. */
export function notesOf({ survey }: ImportStatus): string {
  return [...(survey?.notes ?? []), ...(survey?.repositories.flatMap(({ notes }) => notes) ?? [])].join('\n')
}
