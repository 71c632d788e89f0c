/** The interfaces for people and their tools, which show all features together: REST with the doctor, and the console. */

import { type ConsoleSite, openConsoleSite } from '../admin/site.js'
import { formats } from '../formats/index.js'
import { empty } from '../protocol/http/reply.js'
import type { AppHandler } from '../protocol/process/app/app.js'
import { examine } from '../protocol/process/doctor/examine.js'
import { keptWarnings } from '../protocol/process/observe/kept-warnings.js'
import type { Doctor } from '../protocol/rest/api/doctor.js'
import type { Api } from '../protocol/rest/api/serve.js'
import { isChecksumDeploy, withKnownBytes } from '../protocol/rest/foreign/artifactory/checksum-deploy.js'
import { foreignInterfaces } from '../protocol/rest/foreign-interfaces.js'
import { FEATURES, type PrimaryParts } from './features.js'
import { consoleAccounts } from './people/accounts/console-accounts.js'
import { type PrimaryApiOptions, primaryApi } from './rest.js'

export interface Interfaces {
  /** Below `/api/v1/`. */
  api: Api
  site: ConsoleSite
  /** The calls of Artifactory and Nexus. */
  foreign: AppHandler
}

/** A page waits for the doctor's quick checks. */
const QUICK_MS = 5_000

export async function openInterfaces(parts: PrimaryParts): Promise<Interfaces> {
  const { settings, metadata, gate, accounts, audit, providers, nowMs, life } = parts
  const doctor: Doctor = (visit) => examine(FEATURES.checks(parts, visit), visit.isThorough ? undefined : QUICK_MS)
  const protection: PrimaryApiOptions['protection'] = {
    guards: (question) => FEATURES.guards(parts, question),
    inbox: (principal) => FEATURES.inbox(parts, principal),
  }
  const warnings = () => keptWarnings(settings.data)
  const api = primaryApi({ ...parts, doctor, warnings, protection, isOpen: settings.anonymous }, (path) =>
    parts.configuring.claims.release(path),
  )
  const site = await openConsoleSite({
    metadata,
    gate,
    formats,
    nowMs,
    secure: settings.tls !== undefined,
    ending: life.ending,
    rest: api,
    console: consoleAccounts({ accounts, audit, metadata, providers }),
  })
  return { api, site, foreign: foreignHandler({ ...parts, api }) }
}

function foreignHandler(parts: PrimaryParts & { api: Api }): AppHandler {
  const calls = foreignInterfaces(parts)
  return (request) => {
    if (!isChecksumDeploy(request)) return calls(request)
    return withKnownBytes(parts, request).then((upload) => parts.registry.handle(upload) ?? empty(404))
  }
}
