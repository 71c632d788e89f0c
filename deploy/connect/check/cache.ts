/** Checks the build tools. They cannot be asked for their cache, so their files and this shell's variables are compared with their settings. */
import { getCACertificates } from 'node:tls'
import { hasValue, settingsOf } from '../../../protocol/format/client-settings.js'
import type { ConfiguredClient } from '../../../protocol/format/package-client.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { cacheAccess } from '../../build-cache/access.js'
import { type CacheTarget, toolsFor } from '../../build-cache/tools.js'
import { Client, reasonOf } from '../../client.js'
import { credentialFor } from '../../credentials.js'
import { readToken } from '../../login/machine.js'
import { variable } from '../../platform/home.js'
import type { Terminal } from '../../terminal.js'
import { refusalOf } from '../assignments.js'
import { handshake } from '../authorities.js'
import { toolFiles } from '../cache.js'
import { edited } from '../edits.js'
import type { LastConnection } from '../journal.js'
import { RECONNECT, refusalText } from './access.js'
import type { SourceJudge } from './judge.js'
import { readSettings } from './project.js'
import type { SourceVerdict } from './verdict.js'

type CheckedTool = SourceVerdict & { client: string; scope: string; address: string }

/** `named`: the only tools to check. */
export async function checkCache(
  connection: LastConnection,
  named: readonly string[] | undefined,
  judge: SourceJudge,
  terminal: Terminal,
): Promise<CheckedTool[]> {
  if (!connection?.cache || judge.fleet.connected === undefined) return []
  const { url: site, cache } = connection
  const login = connection.isAnonymous ? undefined : await credentialFor(connection.registry, terminal)
  const token = connection.token ?? (login && (readToken(login) ?? login.token))
  const target = { site, key: cache.key, token, mayWrite: cache.mayWrite }
  const ofNode = await judge.verdictOnNode(site)
  const ofCache = ofNode.state === 'ok' ? await verdictOnAccess(target) : ofNode
  const ofCertificate = ofCache ? undefined : await verdictOnCertificate(new URL(site))
  return toolsFor(target, terminal.home, terminal)
    .filter(({ name }) => cache.connected.includes(name) && (named?.includes(name) ?? true))
    .map((tool) => ({
      ...{ client: tool.name, scope: 'cache', address: `${site}/cache/${cache.key}`, ...ofNode },
      ...(ofCache ?? verdictOnSettings(tool, target, terminal) ?? (tool.name === 'go' ? undefined : ofCertificate)),
    }))
}

async function verdictOnAccess({ site, key, token }: CacheTarget): Promise<SourceVerdict | undefined> {
  try {
    await cacheAccess(new Client({ url: site, token }), key)
    return undefined
  } catch (error) {
    return { state: 'unusable', detail: error instanceof RegistryError ? refusalText(error) : reasonOf(error) }
  }
}

/** Only Go reaches its cache through this program, which also trusts NODE_EXTRA_CA_CERTS. */
async function verdictOnCertificate(url: URL): Promise<SourceVerdict | undefined> {
  if (url.protocol !== 'https:') return undefined
  const authorities = [...getCACertificates('bundled'), ...getCACertificates('system')]
  if ((await handshake(url, authorities)) !== 'unknown authority') return undefined
  return {
    state: 'unusable',
    detail: `The system's store lacks the authority of ${url.host}, and this tool needs it there`,
  }
}

function verdictOnSettings(tool: ConfiguredClient, target: CacheTarget, terminal: Terminal): SourceVerdict | undefined {
  let detail: string | undefined
  const refusal = refusalOf(() => {
    const changed = toolFiles(tool, target, terminal).find(
      ({ path, syntax, entries }) => edited(readSettings(path), syntax, entries).entries.length > 0,
    )
    if (changed) detail = `${changed.path} lacks its settings; ${RECONNECT}`
  })
  for (const { variable: name, value, file } of settingsOf(tool, 'connect', true).filter(hasValue)) {
    const present = name && variable(terminal, name)
    if (present && present !== value) detail ??= `This shell has another ${name}`
    if (name && !present && !file) detail ??= `This shell lacks ${name}; open a new one`
  }
  if (refusal) return { state: 'unknown', detail: refusal.message }
  return detail === undefined ? undefined : { state: 'elsewhere', detail }
}
