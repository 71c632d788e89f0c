/** One of the machines of a comparison. They take turns in one folder, so that their paths are equal. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdir, rename, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { type Client, type Ran, run } from '../../clients/client.js'
import type { ComparedMachine, ComparedRunOptions, ComparedStep } from './comparison.js'
import { filesBelow, type Observation, type ObservedRun, warningsIn } from './observation.js'

export class MachineOfComparison implements ComparedMachine {
  readonly name: string
  readonly url: string
  readonly isDirect: boolean
  readonly home: string
  readonly project: string
  readonly #shared: string
  readonly #parked: string
  readonly #masks = new Map<string, string>()
  #runs: ObservedRun[] = []

  constructor(folder: string, name: string, url: string, isDirect = false) {
    this.name = name
    this.url = url
    this.isDirect = isDirect
    this.#shared = join(folder, 'machine')
    this.#parked = join(folder, name.replaceAll(' ', '-'))
    this.home = join(this.#shared, 'home')
    this.project = join(this.#shared, 'project')
    const bare = url.replace(/\/$/, '')
    const withoutScheme = bare.replace(/^https?:\/\//, '')
    for (const spelling of [bare, bare.replaceAll('/', '\\/'), encodeURIComponent(bare), withoutScheme])
      this.mask(spelling, '<registry>')
  }

  async take<Upstream>(step: ComparedStep<Upstream>, upstream: Upstream): Promise<Observation> {
    if (step.isOnNewMachine) await this.remove()
    for (const folder of ['home/tmp', 'project']) await mkdir(join(this.#parked, folder), { recursive: true })
    await rename(this.#parked, this.#shared)
    try {
      this.#runs = []
      await step.run(this, upstream)
      const files = await filesBelow(this.project, step.files, (text) => this.#masked(text))
      if (this.isDirect) for (const path of step.files) assert.ok(files.has(this.#masked(path)), `There is no ${path}`)
      return { runs: this.#runs, files: new Map([...files].filter(([path]) => !step.unsteady?.test(path))) }
    } finally {
      await rename(this.#shared, this.#parked)
    }
  }

  async write(files: Record<string, string | Uint8Array>): Promise<void> {
    for (const [path, content] of Object.entries(files)) {
      await mkdir(dirname(join(this.project, path)), { recursive: true })
      await writeFile(join(this.project, path), content)
    }
  }

  mask(text: string, mask: string): void {
    this.#masks.set(text, mask)
  }

  async run(client: Client, args: string[], options: ComparedRunOptions = {}): Promise<Ran> {
    const { variables = {}, fails = false, isListing, unsteady } = options
    const ran = await run(client, args, { cwd: this.project, home: this.home, variables })
    const command = this.#masked([client.name, ...args].join(' ')).slice(0, 80)
    if (this.isDirect)
      assert.equal(ran.code !== 0, fails, `At the upstream, \`${command}\` ended with ${ran.code}:\n${ran.output}`)
    const steady = (text: string) => this.#masked(unsteady ? text.replace(unsteady, '…') : text)
    const lines = [...warningsIn(steady(ran.output)), ...(isListing ? steady(ran.stdout).split('\n') : [])]
    this.#runs.push({ command, code: ran.code, lines, output: ran.output })
    return ran
  }

  /** Some clients make their caches read-only. */
  async remove(): Promise<void> {
    await promisify(execFile)('sh', ['-c', '[ ! -e "$0" ] || { chmod -R u+w "$0"; rm -rf "$0"; }', this.#parked])
  }

  /** The longest spelling goes first, since the shorter ones are parts of it. */
  #masked(text: string): string {
    const masks = [...this.#masks].sort(([a], [b]) => b.length - a.length)
    return masks.reduce((masked, [spelling, mask]) => masked.replaceAll(spelling, mask), text)
  }
}
