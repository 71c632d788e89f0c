/** Runs imports in tests: plans and applies by REST, and waits for the end. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import type { z } from 'zod'
import { type ImportStatus, importReport, importShape, importSummary } from '../../protocol/rest/shapes/imports.js'
import { type FleetDraft, type TestFleet, testFleet, until } from './fleet.js'

export interface TestSource {
  /** A URL, or a path below `importFolder`. */
  address: string
  kind?: string
  options?: Record<string, string>
  auth?: { username: string; password: string } | { token: string } | { header: string; value: string }
  limits?: { requests?: number; bytes_per_second?: number }
}

type Api = Pick<TestFleet, 'api'>

/** A fleet whose primary may reach sources on this machine. */
export function importingFleet(draft: FleetDraft = {}): Promise<TestFleet> {
  return testFleet({ ...draft, primary: { upstreamAllow: ['127.0.0.1'], ...draft.primary } })
}

/** The folder that the primary imports from, unless a test names another. It does not exist at first. */
export function importFolder({ dir }: TestFleet): string {
  return join(dir, 'primary', 'import')
}

export class TestImport {
  readonly path: string
  readonly #fleet: Api
  readonly #name: string

  constructor(fleet: Api, name: string) {
    this.#fleet = fleet
    this.#name = name
    this.path = `/api/v1/imports/${name}`
  }

  /** Plans and applies. Fails unless the round ends; single files may have failed. */
  async run(source: TestSource): Promise<ImportStatus> {
    const planned = await this.plan(source)
    assert.equal(planned.state, 'planned', planned.error ?? '')
    return this.apply()
  }

  /** The state is `planned` or `failed`. */
  async plan({ auth, limits, ...source }: TestSource): Promise<ImportStatus> {
    await this.#fleet.api('POST', '/api/v1/imports', { name: this.#name, source, auth, limits })
    return this.ended()
  }

  /** `plan`: an edited one. */
  async apply(
    body: { plan?: string; secrets?: Record<string, string>; auth?: TestSource['auth'] } = {},
  ): Promise<ImportStatus> {
    await this.#fleet.api('POST', `${this.path}/apply`, body)
    return this.#succeeded()
  }

  async round(options: object = {}): Promise<ImportStatus> {
    await this.#fleet.api('POST', `${this.path}/rounds`, options)
    return this.#succeeded()
  }

  async report(): Promise<z.output<typeof importReport>['items']> {
    return importReport.parse(await this.#fleet.api('GET', `${this.path}/report?limit=1000`)).items
  }

  async ended(): Promise<ImportStatus> {
    await until(async () => {
      const { state } = importSummary.parse(await this.#fleet.api('GET', `${this.path}/progress`))
      return state !== 'planning' && state !== 'copying'
    })
    return importShape.parse(await this.#fleet.api('GET', this.path))
  }

  async #succeeded(): Promise<ImportStatus> {
    const status = await this.ended()
    assert.match(status.state, /^(?:copied|finished)$/, status.error ?? '')
    return status
  }
}
