/** A fleet with stages, used as people use it: by the program `cairn`, and by requests like those of package clients. */
import assert from 'node:assert/strict'
import { gunzipSync } from 'node:zlib'
import { cairn } from '../deploy/scripted.js'
import { CONFIG, digestOf, imageOf } from '../formats/oci/images.js'
import { debOf } from '../support/debian-package.js'
import { ADMIN_PASSWORD, type FleetDraft, type TestFleet, testFleet } from '../support/fleet.js'
import { keepSecrets } from '../support/heard.js'
import { publishDocument } from '../support/npm-package.js'

/** The program `cairn` with somebody's token. */
export class Commands {
  readonly token: string
  readonly #fleet: TestFleet

  constructor(fleet: TestFleet, token: string) {
    this.#fleet = fleet
    this.token = token
  }

  /** `line`: the words after `cairn`. */
  async run(line: string): Promise<string> {
    const { code, out, err } = await this.#ran(line)
    assert.equal(code, 0, `${line}: ${out}${err}`)
    return out
  }

  async json(line: string) {
    return JSON.parse(await this.run(`${line} --json`))
  }

  /** The exit code and everything that was printed. */
  async refused(line: string): Promise<string> {
    const { code, out, err } = await this.#ran(line)
    assert.notEqual(code, 0, `${line}: ${out}`)
    return `${code} ${out}${err}`
  }

  #ran(line: string) {
    const environment = { CAIRN_URL: this.#fleet.primaryUrl, CAIRN_TOKEN: this.token }
    return cairn(line.split(' '), { folder: this.#fleet.dir, environment })
  }
}

export class StagedFleet {
  readonly fleet: TestFleet
  readonly admin: Commands

  private constructor(fleet: TestFleet) {
    this.fleet = fleet
    this.admin = new Commands(fleet, fleet.admin.replace('Bearer ', ''))
  }

  static async open(draft: FleetDraft = {}): Promise<StagedFleet> {
    return new StagedFleet(await testFleet(draft))
  }

  /** The stages NAME1 and NAME2, with public repositories such as npm-NAME1. `conditions`: options for the second one. */
  async stages(name: string, formats: readonly string[], conditions = ''): Promise<void> {
    for (const format of formats)
      await this.fleet.api('POST', '/api/v1/repositories', { key: `${format}-${name}1`, format, is_public: true })
    await this.admin.run(`stage create ${name}1 ${formats.map((format) => `${format}-${name}1`).join(' ')}`)
    await this.admin.run(`stage create ${name}2 --after ${name}1 ${conditions}`.trim())
  }

  /** `grants`: actions by pattern of repositories. */
  async user(username: string, grants: Record<string, string[]>, groups: string[] = []): Promise<Commands> {
    const { api, primaryUrl } = this.fleet
    await api('POST', '/api/v1/users', { username, password: ADMIN_PASSWORD, groups })
    for (const [repository, actions] of Object.entries(grants))
      await api('POST', '/api/v1/grants', { user: username, repository, actions })
    const reply = await fetch(`${primaryUrl}/api/v1/auth/login`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ username, password: ADMIN_PASSWORD }),
    })
    const session = (await reply.json()) as { access_token: string }
    keepSecrets(session)
    return new Commands(this.fleet, session.access_token)
  }

  /** `path`: below /repository/. */
  async send(method: string, path: string, body?: string | Uint8Array): Promise<void> {
    const init = {
      method,
      headers: { authorization: this.fleet.admin },
      body: body && Buffer.from(body),
    } as RequestInit
    const reply = await fetch(`${this.fleet.primaryUrl}/repository/${path}`, init)
    assert.ok(reply.ok, `${method} ${path}: ${reply.status} ${await reply.text()}`)
  }

  async get(path: string, url = this.fleet.primaryUrl): Promise<{ status: number; text: string; headers: Headers }> {
    const reply = await fetch(`${url}/repository/${path}`, { headers: { authorization: this.fleet.admin } })
    return { status: reply.status, text: await reply.text(), headers: reply.headers }
  }

  async npm(key: string, name: string, version: string, fields: object = {}): Promise<void> {
    await this.fleet.api('PUT', `/repository/${key}/${name}`, publishDocument({ name, version, ...fields }))
  }

  /** Such as '1.0.0 1.1.0 latest=1.1.0', or the status if it is not 200. */
  async npmState(key: string, name: string, url?: string): Promise<string> {
    const { status, text } = await this.get(`${key}/${name}`, url)
    if (status !== 200) return String(status)
    const { versions, 'dist-tags': tags } = JSON.parse(text) as Record<'versions' | 'dist-tags', object>
    return [...Object.keys(versions), ...Object.entries(tags).map((tag) => tag.join('='))].join(' ')
  }

  deb(key: string, name: string, version: string, architecture = 'amd64'): Promise<void> {
    return this.send('PUT', `${key}/pool/stable/main/upload`, debOf({ package: name, version, architecture }))
  }

  /** The list of the suite stable, or the status if it is not 200. */
  async debianList(key: string, architecture = 'amd64', url = this.fleet.primaryUrl): Promise<string> {
    const reply = await fetch(`${url}/repository/${key}/dists/stable/main/binary-${architecture}/Packages.gz`)
    const bytes = Buffer.from(await reply.arrayBuffer())
    return reply.ok ? String(gunzipSync(bytes)) : String(reply.status)
  }

  /** Returns the digest of the manifest. */
  async image(
    key: string,
    name: string,
    tags: readonly string[],
    layers: string[],
    manifest = imageOf(layers),
  ): Promise<string> {
    for (const blob of [CONFIG, ...layers])
      await this.send('POST', `${key}/v2/${name}/blobs/uploads/?digest=${digestOf(blob)}`, blob)
    for (const reference of [digestOf(manifest), ...tags])
      await this.send('PUT', `${key}/v2/${name}/manifests/${reference}`, manifest)
    return digestOf(manifest)
  }

  /** The digest of a manifest, or the status if it is not 200. */
  async imageState(key: string, name: string, reference: string, url?: string): Promise<string> {
    const { status, text } = await this.get(`${key}/v2/${name}/manifests/${reference}`, url)
    return status === 200 ? digestOf(text) : String(status)
  }

  async head(url = this.fleet.primaryUrl): Promise<number> {
    return ((await (await fetch(`${url}/health`)).json()) as { number: number }).number
  }
}
