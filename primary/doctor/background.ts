/** The doctor's checks of what works unattended, and would fail unnoticed: advisories, jobs, webhooks, plugins, notifications, credentials. */
import { type DoctorChecks, failure, orOk, warning } from '../../protocol/doctor/examine.js'
import type { Principal } from '../../protocol/ports.js'
import type { LoadSubscriptions } from '../integrations/messages/open.js'
import type { OpenPlugins } from '../integrations/plugins/open.js'
import type { Webhooks } from '../integrations/webhooks/webhooks.js'
import type { Jobs } from '../jobs/jobs.js'
import type { ExpiringCredentials } from '../people/accounts/expiring.js'
import type { Advisories } from '../protection/advisories/advisories.js'
import type { PrimaryStorage } from '../storage/open.js'

export interface BackgroundParts {
  storage: Pick<PrimaryStorage, 'pool'>
  advisories: Pick<Advisories, 'problem'>
  jobs: Jobs
  webhooks: Webhooks
  plugins: OpenPlugins
  subscriptions: LoadSubscriptions
  expiring: ExpiringCredentials
}

export function backgroundChecks(parts: BackgroundParts, principal: Principal): DoctorChecks {
  const { storage, advisories, jobs, webhooks, plugins, subscriptions, expiring } = parts
  return {
    advisories: () => {
      const remedy =
        'Start a node that has the list, or run `cairn advisory update`. Otherwise remove the source, and add it again'
      return advisories.problem === undefined ? [] : [failure(advisories.problem, remedy)]
    },
    jobs: async () => {
      // The check of consistency reports the scrub.
      const failed = (await jobs.lastRuns()).filter(({ kind, state }) => state === 'failed' && kind !== 'scrub')
      const problems = failed.map(({ id, kind, error }) =>
        warning(
          `The job ${kind} failed: ${error}`,
          `Remove the cause, and run \`cairn job retry ${id}\``,
          `/admin/jobs/${id}`,
        ),
      )
      return orOk(problems, 'No job has failed')
    },
    credentials: async () => {
      // The certificate for clients has a check of its own.
      const due = (await expiring.list()).filter(({ state, of }) => state !== 'valid' && of !== "clients' port")
      const problems = due.map(({ credential, of, state }) =>
        warning(
          `${credential} of ${of} ${state === 'due' ? 'expires soon' : 'has expired'}`,
          'Renew it',
          '/admin/expiring',
        ),
      )
      return orOk(problems, 'No token, secret or key of a machine expires soon')
    },
    webhooks: async () =>
      (await webhooks.list())
        .filter(({ failingSince, pauseReason }) => failingSince !== undefined || pauseReason !== undefined)
        .map(({ name, pauseReason }) => {
          const text = `Webhook ${name} ${pauseReason === undefined ? 'fails' : `is paused: ${pauseReason}`}`
          return warning(text, 'Repair its receiver, and resume it if it is paused', `/admin/webhooks/${name}`)
        }),
    plugins: () =>
      plugins.installed
        .list()
        .filter(({ name }) => plugins.runtime.failureOf(name) !== undefined)
        .map(({ name }) =>
          warning(`Plugin ${name} fails`, 'Read its log; repair or disable it', `/admin/plugins/${name}`),
        ),
    notifications: async () => {
      const { user } = principal
      // The code for notifications is loaded only where somebody has subscribed.
      if (!user || (await storage.pool.query('select from subscription limit 1')).rowCount === 0) return []
      const failing = (await (await subscriptions()).list({ ...principal, user }, true)).find(
        (one) => one.needsAttention,
      )
      const remedy = 'Check CAIRN_SMTP_URL, or the address of the channel'
      return failing
        ? [warning(`Notifications fail: ${failing.problem}`, remedy, '/admin/notifications?show=failing')]
        : []
    },
  }
}
