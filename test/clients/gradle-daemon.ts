/**
 * Debian's Gradle with one daemon for several runs: a virtual machine that has just started needs several times as long for each. Every run has
 * its own home, and so its own caches: Gradle fetches everything again.
 */
import { join } from 'node:path'
import { JAVA_OPTIONS, newHome, program, type Ran, run } from './client.js'

export const GRADLE = program('gradle')
const OPTIONS = JAVA_OPTIONS.join(' ')
/** The daemon ends by itself after this time without a run. */
const IDLE_MS = 600_000
/** Only ends a run that hangs: the slowest machine needs less. */
const DEADLINE_MS = 900_000

export class GradleDaemon {
  readonly #folder: string

  /** `folder`: for the homes, and for what Gradle notes about its daemon. */
  constructor(folder: string) {
    this.#folder = folder
  }

  async run(args: readonly string[], cwd: string): Promise<Ran> {
    const home = await newHome(this.#folder)
    const daemon = {
      'org.gradle.daemon.registry.base': join(this.#folder, 'gradle-daemon'),
      'org.gradle.daemon.idletimeout': IDLE_MS,
      'org.gradle.jvmargs': OPTIONS,
    }
    const properties = Object.entries(daemon).map(([name, value]) => `-D${name}=${value}`)
    const own = ['--daemon', '--console=plain', '-g', join(home, 'gradle'), ...properties]
    const variables = { GRADLE_OPTS: OPTIONS }
    return run(GRADLE, [...own, ...args], { cwd, home, variables, deadlineMs: DEADLINE_MS })
  }

  async close(): Promise<void> {
    await this.run(['--stop'], this.#folder)
  }
}
