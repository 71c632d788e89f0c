/**
 * Lets the system run `cairn connect --refresh` every few minutes while the user is logged on: by a timer of systemd, an agent of launchd,
 * or a task of Windows. None of them needs an administrator.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, rmSync } from 'node:fs'
import { basename, isAbsolute, join } from 'node:path'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { printable } from '../client.js'
import { cairnFolder, configHome, type Home } from '../platform/home.js'
import { writePrivateFile } from '../platform/private-file.js'
import { findProgram, invocation, windowsProgram } from '../platform/programs.js'

export interface ScheduledJob {
  command: readonly string[]
  /** The variables of the user's shell that the command depends on. */
  variables: Readonly<Record<string, string>>
}

/** Each step is a command. A step that only clears the way may fail. */
interface Scheduler {
  files: Record<string, string>
  start: { command: string[]; mayFail?: true }[]
  stop: string[]
}

const NAME = 'cairn-connect'
const MINUTES = 5
const NO_JOB: ScheduledJob = { command: [], variables: {} }
const OF_PROXIES = /^(?:https?|no)_proxy$/i
const OF_SESSION = /^(?:_|(?:OLD)?PWD|TMPDIR|DISPLAY|TMUX|SSH_.*|.*_SOCK(?:ET)?)$/

/** A timer has none of the shell's variables. Those that move a client's settings, or name an authority, all hold paths. */
export function refreshJob({ environment }: Home): ScheduledJob {
  const isPath = (value: string) => value.startsWith('~/') || existsSync(/^\/[^/:]+/.exec(value)?.[0] ?? '')
  const kept = Object.entries(environment).flatMap(([name, value = '']) =>
    OF_PROXIES.test(name) || (isPath(value) && !OF_SESSION.test(name)) ? [[name, value]] : [],
  )
  return {
    command: [process.execPath, process.argv[1] ?? '', 'connect', '--refresh'],
    variables: Object.fromEntries(kept),
  }
}

/** Throws `unsupported` with the reason if the system does not take the job. */
export function schedule(job: ScheduledJob, home: Home): void {
  const { files, start } = schedulerFor(job, home)
  for (const [path, text] of Object.entries(files)) writePrivateFile(path, text, home)
  for (const { command, mayFail } of start) {
    const problem = run(command, home)
    if (problem === undefined || mayFail) continue
    unschedule(home)
    throw new RegistryError('unsupported', `${problem}; have \`cairn connect --refresh\` run regularly in another way`)
  }
}

export function isScheduled(home: Home): boolean {
  return Object.keys(schedulerFor(NO_JOB, home).files).some(existsSync)
}

export function unschedule(home: Home): void {
  if (!isScheduled(home)) return
  const { files, stop } = schedulerFor(NO_JOB, home)
  run(stop, home)
  for (const path of Object.keys(files)) rmSync(path, { force: true })
}

export function schedulerFor(job: ScheduledJob, home: Home): Scheduler {
  if (home.platform === 'win32') return taskScheduler(job, home)
  return home.platform === 'darwin' ? launchd(job, home) : systemd(job, home)
}

function systemd({ command, variables }: ScheduledJob, home: Home): Scheduler {
  const quoted = (text: string): string => JSON.stringify(text).replaceAll('%', '%%')
  const unit = join(configHome(home), 'systemd', 'user', NAME)
  const about = '[Unit]\nDescription=Keep package clients connected to Cairn\n\n'
  const environment = Object.entries(variables).map(([name, value]) => `Environment=${quoted(`${name}=${value}`)}\n`)
  const line = command.map((word) => quoted(word).replaceAll('$', '$$$$')).join(' ')
  const control = (...args: string[]) => ['systemctl', '--user', ...args]
  return {
    files: {
      [`${unit}.service`]: `${about}[Service]\nType=oneshot\n${environment.join('')}ExecStart=${line}\n`,
      [`${unit}.timer`]: `${about}[Timer]\nOnCalendar=*:0/${MINUTES}\nRandomizedDelaySec=60\n\n[Install]\nWantedBy=timers.target\n`,
    },
    start: [{ command: control('daemon-reload') }, { command: control('enable', '--now', `${NAME}.timer`) }],
    stop: control('disable', '--now', `${NAME}.timer`),
  }
}

function launchd({ command, variables }: ScheduledJob, home: Home): Scheduler {
  const path = join(home.home, 'Library', 'LaunchAgents', `${NAME}.plist`)
  const text = (value: string): string => `<string>${inXml(value)}</string>`
  const environment = Object.entries(variables).map(([name, value]) => `<key>${inXml(name)}</key>${text(value)}`)
  const domain = `gui/${process.getuid?.()}`
  const stop = ['launchctl', 'bootout', `${domain}/${NAME}`]
  const list = `<?xml version="1.0" encoding="UTF-8"?>
<plist version="1.0"><dict>
<key>Label</key>${text(NAME)}
<key>ProgramArguments</key><array>${command.map(text).join('')}</array>
<key>EnvironmentVariables</key><dict>${environment.join('')}</dict>
<key>StartInterval</key><integer>${MINUTES * 60}</integer>
</dict></plist>\n`
  return {
    files: { [path]: list },
    start: [{ command: stop, mayFail: true }, { command: ['launchctl', 'bootstrap', domain, path] }],
    stop,
  }
}

/** A task gets the user's variables by itself. Only its XML form can let it run on battery, and conhost keeps its window hidden. */
function taskScheduler({ command }: ScheduledJob, home: Home): Scheduler {
  const path = join(cairnFolder(home), `${NAME}.xml`)
  const [tasks, name] = [windowsProgram('schtasks.exe', home), `${NAME}-${basename(home.home)}`]
  const task = `<Task version="1.2" xmlns="http://schemas.microsoft.com/windows/2004/02/mit/task">
<Triggers><TimeTrigger><Repetition><Interval>PT${MINUTES}M</Interval></Repetition><StartBoundary>2020-01-01T00:00:00</StartBoundary><RandomDelay>PT1M</RandomDelay></TimeTrigger></Triggers>
<Settings><DisallowStartIfOnBatteries>false</DisallowStartIfOnBatteries><StopIfGoingOnBatteries>false</StopIfGoingOnBatteries></Settings>
<Actions><Exec><Command>${inXml(windowsProgram('conhost.exe', home))}</Command><Arguments>--headless ${command.map((word) => inXml(`"${word}"`)).join(' ')}</Arguments></Exec></Actions>
</Task>\n`
  return {
    files: { [path]: task },
    start: [{ command: [tasks, '/Create', '/F', '/TN', name, '/XML', path] }],
    stop: [tasks, '/Delete', '/F', '/TN', name],
  }
}

/** The result is ASCII, so that it does not matter which encoding a reader assumes. */
function inXml(text: string): string {
  return text.replace(/[<>&]|[^ -~]/gu, (sign) => `&#${sign.codePointAt(0)};`)
}

/** Returns the problem, if there is one. */
function run([program = '', ...given]: readonly string[], home: Home): string | undefined {
  const path = isAbsolute(program) ? program : findProgram(program, home)
  if (path === undefined) return `This machine has no ${program}`
  const { file, args, options } = invocation(path, given, home)
  const { status, stderr } = spawnSync(file, args, { ...options, encoding: 'utf8', timeout: 30_000, windowsHide: true })
  return status === 0
    ? undefined
    : `${basename(program)} has failed (${printable(stderr?.trim() || 'no reason given')})`
}
