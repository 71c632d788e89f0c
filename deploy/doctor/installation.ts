/**
 * Finds and examines the services of the Debian or RPM package. Only root may read their settings. Each service is examined by another
 * `cairn doctor` with those settings and the service's user, so that it meets the same obstacles and creates no file that belongs to root.
 */
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { examine, failure, gravestFirst, reasonOf } from '../../protocol/process/doctor/examine.js'
import { doctorShape } from '../../protocol/rest/shapes/doctor.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import type { PartName } from '../claim.js'
import { optionOf, SETTINGS } from '../config/table.js'
import { EXIT } from '../exit-code.js'
import { record } from '../json-record.js'
import { built } from '../root.js'
import { type Terminal, tokenIfAny } from '../terminal.js'
import { checkDropIns } from './drop-ins.js'
import { parseEnvironmentFile } from './environment-file.js'
import type { DoctorOutcome } from './running.js'

/** What the units in packaging/system name. */
export interface SystemLayout {
  etc: string
  /** The working directory of the services. systemd creates it at the first start of one. */
  state: string
  user: string
}

export interface InstallationQuestion {
  /** undefined: every service that is in use. */
  part: PartName | undefined
  /** Settings on the command line. */
  typed: Record<string, string>
  wantsBundle: boolean
}

interface InstalledService {
  part: PartName
  file: string
  variables: Record<string, string>
}

export const PACKAGED: SystemLayout = { etc: '/etc', state: '/var/lib/cairn', user: 'cairn' }

const PARTS = ['primary', 'node'] as const
const LIMITS = { timeout: 300_000, maxBuffer: 64 * 1024 * 1024 }
const outputShape = doctorShape.pick({ findings: true }).loose()

/** undefined: the package is not installed, or the user has logged in to a registry and cannot examine a service here. */
export async function examineInstallation(
  system: SystemLayout,
  question: InstallationQuestion,
  terminal: Terminal,
): Promise<DoctorOutcome | undefined> {
  const folder = join(system.etc, 'cairn')
  const files = (question.part ? [question.part] : PARTS)
    .map((part) => ({ part, file: join(folder, `${part}.env`) }))
    .filter(({ file }) => existsSync(file))
  if (files.length === 0) return undefined
  const isClient = async () => !question.part && (await tokenIfAny({}, terminal)) !== undefined
  if (!existsSync(system.state)) {
    const start = files.map(({ part }) => `\`systemctl enable --now cairn-${part}\``).join(' or ')
    const text = 'Cairn is installed, but no service has been started'
    return (await isClient()) ? undefined : obstacle(text, `Check ${folder}, and run ${start}`, EXIT.unavailable)
  }
  const services = await Promise.all(
    files.map(async (one) => ({ ...one, variables: parseEnvironmentFile(await readFile(one.file, 'utf8')) })),
  ).catch(reasonOf)
  if (typeof services === 'string') {
    const text = `This user cannot read the settings in ${folder} (${services})`
    return (await isClient()) ? undefined : obstacle(text, 'Run `sudo cairn doctor`', EXIT.refused)
  }
  const used = services.filter((service) => isInUse(service, system))
  const examined = (used.length > 0 ? used : services.slice(0, 1)).map(async (service) => {
    const { part, file } = service
    const outcome = await examineService(service, system, question, terminal)
    const unread = await examine({ unit: () => checkDropIns(system.etc, `cairn-${part}.service`, file) })
    return { part, ...outcome, findings: gravestFirst([...outcome.findings, ...unread]) }
  })
  return together(await Promise.all(examined))
}

/** The package brings the settings of both parts. A service that fails at its first start has no data yet. */
function isInUse({ part, variables }: InstalledService, { etc, state }: SystemLayout): boolean {
  return (
    existsSync(join(etc, 'systemd/system/multi-user.target.wants', `cairn-${part}.service`)) ||
    existsSync(resolve(state, variables.CAIRN_DATA || part)) ||
    Object.entries(variables).some(([name, value]) => name.startsWith('CAIRN_JOIN') && value !== '')
  )
}

async function examineService(
  { part, file, variables }: InstalledService,
  { state, user }: SystemLayout,
  { typed, wantsBundle }: InstallationQuestion,
  terminal: Terminal,
): Promise<DoctorOutcome> {
  // A node keeps no token of its own, so a log-in at that node is passed on.
  const url = `http://127.0.0.1:${Number(variables.CAIRN_PORT) || SETTINGS.port.fallback[part]}`
  const token = part === 'node' ? await tokenIfAny({ url }, terminal) : undefined
  const env = { HOME: state, CAIRN_TOKEN: token, ...variables, PATH: '/usr/sbin:/usr/bin:/sbin:/bin' }
  const [program = '', ...args] = [
    // Unlike the option `uid` of Node, runuser keeps the user's other groups, which may own the key of a certificate.
    ...(process.getuid?.() === 0 ? ['runuser', '-u', user, '--'] : []),
    ...[process.execPath, built('deploy/cairn.js'), 'doctor', '--for', part, '--service', file],
    ...Object.entries(typed).map(([key, value]) => `${optionOf(key)}=${value}`),
    wantsBundle ? '--bundle=-' : '--json',
  ]
  return await new Promise((done) =>
    execFile(program, args, { cwd: state, env, ...LIMITS }, (error, out, err) => {
      const bundle = outputShape.safeParse(jsonIn(out)).data
      if (bundle) return done({ findings: bundle.findings, bundle, ...(error && { code: Number(error.code) }) })
      const said = record(jsonIn(err)).error ?? err
      const text = `The ${part} was not examined as the user ${user}: ${String(said).trim().split('\n')[0] || reasonOf(error)}`
      const remedy = `Run \`systemd-run --pty --uid ${user} -p EnvironmentFile=${file} cairn doctor\``
      done(obstacle(text, remedy, EXIT.failed))
    }),
  )
}

function together(outcomes: (DoctorOutcome & { part: PartName })[]): DoctorOutcome | undefined {
  if (outcomes.length === 1) return outcomes[0]
  const findings = outcomes.flatMap(({ part, findings }) =>
    findings.map((finding) => ({ ...finding, check: `${part}/${finding.check}` })),
  )
  const code = Math.max(...outcomes.map((one) => one.code ?? EXIT.ok))
  const bundle = Object.fromEntries(outcomes.map((one) => [one.part, one.bundle]))
  return { findings: gravestFirst(findings), bundle, ...(code !== EXIT.ok && { code }) }
}

async function obstacle(text: string, remedy: string, code: number): Promise<DoctorOutcome> {
  return { findings: await examine({ installation: () => [failure(text, remedy)] }), code }
}
