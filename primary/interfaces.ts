/** The interfaces for people and their tools, which show all features together: REST with the doctor, and the console. */

import type { ConsoleSite } from '../admin/site.js'
import { openConsoleSite } from '../admin/site.js'
import { formats } from '../formats/index.js'
import type { Doctor } from '../protocol/api/doctor.js'
import type { Api } from '../protocol/api/serve.js'
import type { AppHandler } from '../protocol/app/app.js'
import { examine } from '../protocol/doctor/examine.js'
import { isChecksumDeploy, withKnownBytes } from '../protocol/foreign/artifactory/checksum-deploy.js'
import { foreignInterfaces } from '../protocol/foreign/interfaces.js'
import { empty } from '../protocol/http/reply.js'
import { keptWarnings } from '../protocol/observe/kept-warnings.js'
import type { PrimaryParts } from './features.js'
import { FEATURES } from './features.js'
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
