/** The log-in of `cairn login` through a browser: two requests of the machine, and three of the console's page. */
import { z } from 'zod'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { machineLoginShape, waitingLoginShape } from '../../../protocol/rest/shapes/machines.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { BrowserLogins } from './browser-logins.js'
import { draftOf, loginJson, machineDraft, repositoryKeys } from './machines.endpoints.js'
import type { Machines } from './machines.js'

const typed = z.strictObject({ user_code: z.string().min(1).max(40) })

export function browserLoginEndpoints(parts: { browserLogins: BrowserLogins; machines: Machines }) {
  return [...machineSide(parts), ...consoleSide(parts.browserLogins)]
}

function machineSide({ browserLogins, machines }: { browserLogins: BrowserLogins; machines: Machines }) {
  return [
    endpoint({
      name: 'browser_logins.begin',
      method: 'POST',
      path: `${API}/auth/browser`,
      summary: 'Starts the log-in of a machine, which a person then approves by typing its code into the console',
      access: 'anyone',
      // Nothing is stored before somebody approves, and strangers must not fill the audit trail.
      asks: true,
      body: machineDraft.extend({
        asks_everything: z.boolean().default(false).meta({ description: 'Otherwise it can only read and publish' }),
        publishes: repositoryKeys.refine((keys) => keys.join().length <= 4000, 'must be fewer'),
      }),
      reply: z.object({
        verification_uri: z.string(),
        user_code: z.string(),
        device_code: z.string().meta({ description: 'The secret with which the machine collects its token' }),
        expires_in: z.number().int().meta({ description: 'Seconds' }),
        interval: z.number().int().meta({ description: 'Seconds between attempts to collect the token' }),
      }),
      handle: async ({ body, request }) => {
        const asked = { machine: draftOf(body), asksEverything: body.asks_everything, publishes: body.publishes }
        const begun = browserLogins.begin(request, { ...asked, role: 'login' })
        return {
          verification_uri: begun.pageUrl,
          user_code: begun.code,
          device_code: begun.secret,
          expires_in: begun.expiresInSeconds,
          interval: begun.intervalSeconds,
        }
      },
    }),
    endpoint({
      name: 'browser_logins.collect',
      method: 'POST',
      path: `${API}/auth/browser/token`,
      summary:
        'Returns the token of an approved log-in, once. Before that, it fails with the code authorization_pending',
      access: 'anyone',
      body: z.strictObject({ device_code: z.string().min(1).max(128) }),
      reply: machineLoginShape,
      handle: async ({ body, note }) => {
        const made = await browserLogins.collect(body.device_code, 'login')
        if (!made) throw new RegistryError('invalid', 'Nobody has approved it yet', { code: 'authorization_pending' })
        Object.assign(note, { user: made.token.user, machine: made.token.machine?.name, token: made.token.id })
        return loginJson(made, machines)
      },
    }),
  ]
}

function consoleSide(browserLogins: BrowserLogins) {
  return [
    endpoint({
      name: 'browser_logins.find',
      method: 'POST',
      path: `${API}/auth/browser/find`,
      summary: 'Shows which machine waits with a code, and what it asks for. An API token cannot call this',
      access: 'authenticated',
      asks: true,
      body: typed,
      reply: waitingLoginShape,
      handle: async ({ body, principal, request }) => {
        const { login, mayPublish } = browserLogins.find(principal, body.user_code)
        return {
          machine: login.machine.name,
          system: login.machine.system,
          remote: login.remote,
          is_from_here: login.remote === request.remote,
          created_at: new Date(login.createdMs).toISOString(),
          asks_everything: login.asksEverything,
          publishes: [...login.publishes],
          may_publish: mayPublish,
        }
      },
    }),
    endpoint({
      name: 'browser_logins.approve',
      method: 'POST',
      path: `${API}/auth/browser/approve`,
      summary: 'Lets the machine that waits with a code log in as you. An API token cannot call this',
      access: 'authenticated',
      body: typed.extend({
        everything: z.boolean().default(false).meta({ description: 'Only if the machine has asked for that' }),
        publishes: repositoryKeys,
      }),
      reply: 'empty',
      handle: async ({ body, principal, note }) => {
        const { machine, remote } = browserLogins.approve(principal, body.user_code, body)
        const publishes = body.publishes.join(', ').slice(0, 500)
        Object.assign(note, { machine: machine.name, from: remote, everything: body.everything, publishes })
      },
    }),
    endpoint({
      name: 'browser_logins.deny',
      method: 'POST',
      path: `${API}/auth/browser/deny`,
      summary: 'Turns away the machine that waits with a code. An API token cannot call this',
      access: 'authenticated',
      body: typed,
      reply: 'empty',
      handle: async ({ body, principal, note }) => {
        const { machine, remote } = browserLogins.deny(principal, body.user_code)
        Object.assign(note, { machine: machine.name, from: remote })
      },
    }),
  ]
}
