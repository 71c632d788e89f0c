/** Examines the primary or node of this machine: by REST if it is running, and otherwise by repeating the checks of its startup. */

import { createHash, X509Certificate } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Agent, fetch as undiciFetch } from 'undici'
import { stoppedNodeChecks } from '../../node/membership/stopped.js'
import { FEATURES } from '../../primary/features.js'
import { PRIMARY_DISK } from '../../primary/storage/checks.js'
import { pinned } from '../../protocol/contract/trust/pinned.js'
import { bracketed } from '../../protocol/http/address.js'
import { localHost } from '../../protocol/http/own-addresses.js'
import { type DoctorChecks, examine, failedWith, failure, ok } from '../../protocol/process/doctor/examine.js'
import { checkCertificate, checkDisk } from '../../protocol/process/doctor/machine.js'
import { NODE_DISK } from '../../protocol/process/doctor/node-health.js'
import { LOCAL_TOKEN_FILE, type PartSettings } from '../../protocol/process/settings.js'
import { checkData, nearestExisting, runningOn } from '../claim.js'
import { Client } from '../client.js'
import { EXIT } from '../exit-code.js'
import { portsOf, requireFreePorts } from '../ports.js'
import { packageRoot } from '../root.js'
import { type Terminal, tokenIfAny } from '../terminal.js'
import type { LocalPart } from './examined-part.js'
import { type Examination, examineRunning } from './running.js'

/** `isService`: systemd starts the part. */
export async function examineLocal(local: LocalPart, terminal: Terminal, isService: boolean): Promise<Examination> {
  const { part, settings } = local
  const machine: DoctorChecks = {
    disk: () => checkDisk(nearestExisting(settings.data), part === 'node' ? NODE_DISK : PRIMARY_DISK),
    certificates: () => checkCertificate(settings, Date.now()),
  }
  if ((await runningOn(settings.data)) !== undefined) return examineRunning(await clientOf(settings, terminal), machine)
  const start = isService
    ? `Fix the other failures, and run \`systemctl start cairn-${part}\`. \`journalctl -u cairn-${part}\` says why it ended`
    : `Fix the other failures, and start it. If there are none, the last line that \`cairn ${part}\` prints says why it ends`
  // The node's unit may listen on privileged ports, which this process cannot try.
  const wanted = portsOf(settings)
  const tried = isService && part === 'node' ? wanted.filter(({ port }) => port === 0 || port > 1023) : wanted
  const findings = await examine({
    process: () => [failure(`No ${part} runs on ${settings.data}`, start)],
    data: () =>
      checkData(settings.data, part).then(
        () => [ok(`${settings.data} can be used`)],
        failedWith('Correct the folder, or CAIRN_DATA'),
      ),
    ports: () =>
      requireFreePorts(tried).then(
        () => [ok(tried.length < wanted.length ? 'The ports above 1023 are free' : 'The ports are free')],
        failedWith('End the program that has the port, unless it is the socket unit of Cairn'),
      ),
    ...machine,
    ...(local.part === 'node'
      ? stoppedNodeChecks(local.settings)
      : FEATURES.checksWhenStopped(local.settings, packageRoot())),
  })
  return { findings, code: EXIT.unavailable }
}

/**
 * A primary stores a token that anybody with access to its data can use. Its certificate need not be valid for the loopback address, so its
 * key is pinned.
 */
async function clientOf({ data, host, port, tls }: PartSettings, terminal: Terminal): Promise<Client> {
  const url = `${tls ? 'https' : 'http'}://${bracketed(localHost(host))}:${port}`
  const own = await readFile(join(data, LOCAL_TOKEN_FILE), 'utf8').catch(() => undefined)
  const token = own?.trim() ?? (await tokenIfAny({ url }, terminal))
  const pin = tls && (await pinOf(tls.certFile).catch(() => undefined))
  // A part on this machine is never asked through a proxy, whatever address it listens on.
  if (pin === undefined) return new Client({ url, token, send: fetch })
  const dispatcher = new Agent({ connect: pinned(pin) })
  const send = (to: string, init: object) => undiciFetch(to, { ...init, dispatcher }) as Promise<Response>
  return new Client({ url, token, send })
}

async function pinOf(certFile: string): Promise<string> {
  const key = new X509Certificate(await readFile(certFile)).publicKey.export({ type: 'spki', format: 'der' })
  return createHash('sha256').update(key).digest('base64url')
}
