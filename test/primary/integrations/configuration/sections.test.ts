/** Every section is rehearsed, applied, exported, rebuilt and pruned, and no changing endpoint is forgotten. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { generateKeyPairSync } from 'node:crypto'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { promisify } from 'node:util'
import { parse } from 'yaml'
import { z } from 'zod'
import { PROGRAM } from '../../../../bench/rig/cairn.js'
import { formats } from '../../../../formats/index.js'
import { DECLARED, FEATURES } from '../../../../primary/features.js'
import { newSecret, signedHeaders } from '../../../../primary/integrations/webhooks/signature.js'
import { primaryEndpoints } from '../../../../primary/rest.js'
import { configurationHead } from '../../../../protocol/rest/shapes/configuration.js'
import { matchesAny } from '../../../../protocol/runtime/glob.js'
import { apiParts } from '../../../access/over.js'
import { cairn, type Said } from '../../../deploy/scripted.js'
import { sigstoreServices } from '../../../releases/signature-services.js'
import { consoleSession } from '../../../support/console-session.js'
import { contentsOf } from '../../../support/database-contents.js'
import { ADMIN_PASSWORD, until } from '../../../support/fleet.js'
import { openMailServer, type TestMailServer } from '../../../support/mail-server.js'
import { pluginSource } from '../../../support/plugin.js'
import { openReceiver, type Receiver } from '../../../support/receiver.js'
import { type ApplySite, applySite } from './site.js'

/** Operations that change something and belong in no file, by the reason for that. */
const NO_CONFIGURATION = {
  contents: `artifacts.* uploads.* builds.* releases.* transfers.create snapshots.create sbom.* lock_files.* advisory_sources.import
    retention.restore caches.purge`,
  'credentials that Cairn issues, and sessions': `auth.* sessions.end tokens.* service_tokens.* provider_tokens.*
    password_links.create users.end_sessions users.remove_second_factor users.remove_passkey webhooks.rotate
    edge_nodes.create edge_nodes.revoke recovery.* *.rotate_key machines.* browser_logins.*`,
  'work that is done once': `jobs.* imports.* export.create backups.verify backups.prune backups.restore_repository
    *.test *.sync upstreams.check signatures.verify webhook_deliveries.send plugins.preview plugins.try lock_surveys.*
    doctor.run configuration.* storage.check log.confirm_clock`,
  'decisions about one version, or for some time': 'quarantine.* held.* advisory_exceptions.* leases.*',
  'shortcuts to what other sections describe': 'who_uses.block who_uses.unblock protection.start',
  'the choices of one person': 'subscriptions.*',
}

/** Everything comes before what it needs. */
const example = (url: string, mailPort: number, dir: string) => `
nodes: [{name: office, repositories: ["npm-*"], sync_policies: [{repository: npm-own, mode: eager, newest: 3, platforms: [amd64]}]}]
stages:
  - {name: live, after: dev, repositories: [npm-live], approvals: 1, approvers: team, validators: [gate]}
  - {name: dev, repositories: [npm-own]}
caches: [{key: builds, project: web, sources: ["https://github.com/acme/web.git"], accounts: [web-ci]}]
plugins: [{name: gate, source: {file: gate.js}, is_enabled: true, settings: {key: {env: PLUGIN_GATE_KEY}, most: 3}}]
webhooks:
  - {name: chat, url: {env: WEBHOOK_CHAT_URL}, project: web, header: {env: WEBHOOK_CHAT_HEADER}, secret: {env: SIGNING}}
schedules: [{kind: retention, at: "04:30", is_paused: true}, {kind: backup, is_paused: true}]
backup_settings: {place: "${dir}/backups"}
mail_server: {host: 127.0.0.1, port: ${mailPort}, security: none, username: us, password: {env: MAIL_SERVER_PASSWORD}}
advisory_sources: [{name: own, url: "${url}/osv.zip", declared: {npm: malware}}]
advisory_policy: {block_from: high}
safeguards: {minimum_age_days: 3}
trust_root: {document: {file: root.json}}
rules:
  - {kind: block, format: docker, name: miner, reason: It mines}
  - {kind: block, project: web, digest: "sha256:${'A'.repeat(64)}", reason: It leaked}
  - {kind: reserved_name, format: npm, name: "@acme/*"}
  - {kind: minimum_age, repository: npm-far, days: 9, only_reports: true}
  - {kind: advisories, block_from: low, only_reports: true}
trust_rules: [{key: ci, issuer: "${url}", claims: {repository: acme/web}, account: web-ci, scopes: [read]}]
grants:
  - {group: team, repository: "npm-*", role: cleaner}
  - {group: team, repository: "npm-*", actions: [write, read]}
  - {user: ann, repository: images, except: [secret, "tmp-*"], role: developer}
  - {user: ann, repository: images, path: private, effect: deny, actions: [read]}
  - {group: team, repository: builds, role: reader}
  - {group: later, repository: images, path: public, role: reader, unknown: accept}
repositories:
  - {key: npm-all, format: npm, repo_type: virtual, members: [npm-own, npm-far], publish_to: npm-own}
  - {key: npm-own, format: npm, project: web, quota_bytes: 1000, retention: {rules: [{name: old, keep_days: 9}]}}
  - {key: npm-live, format: npm, quarantine_new_versions: true}
  - key: npm-far
    format: npm
    repo_type: remote
    upstream_url: ${url}
    upstream_auth: {username: us, password: {env: REPOSITORY_NPM_FAR_PASSWORD}}
    upstream_other_auth: {forge: {url: "https://forge.example/acme", token: {env: REPOSITORY_NPM_FAR_TOKEN}}}
    blocked: [{name: left-pad, reason: It is gone}]
  - {key: images, format: oci, immutable_tags: ["v*"], signature_policy: {signers: [{key: {file: cosign.pub}}]}}
service_accounts: [{project: web, username: web-ci, role: developer}]
projects: [{key: web, members: [{user: ann, role: admin}, {group: team, role: cleaner}], retention: {keep_tags: [latest]}}]
users:
  - {username: ann, password: {env: ANN}, groups: [team], is_disabled: true}
  - {username: bob, identities: [{provider: forge, subject: a/7}]}
identity_providers:
  - key: forge
    kind: oauth2
    settings: {preset: gitlab, url: "${url}", allow_http: true, client_id: c, client_secret: {env: IDENTITY_PROVIDER_FORGE_CLIENT_SECRET}}
groups: [{name: team, description: "yes: #1"}]
roles: [{name: cleaner, actions: [read, delete]}]
`

it('every endpoint that changes something is in a section, or is declared to be no configuration', async () => {
  const parts = apiParts({ formats })
  const covered = (await FEATURES.configurations())
    .flatMap(({ sections }) => sections(parts))
    .flatMap((one) =>
      'to' in one ? [one.set, one.remove] : [one.create, one.update, one.remove, ...(one.covers ?? [])],
    )
  const others = Object.values(NO_CONFIGURATION).flatMap((names) => names.split(/\s+/))
  const changing = primaryEndpoints(parts).filter(({ method, asks }) => method !== 'GET' && !asks)
  assert.deepEqual(
    changing.map(({ name }) => name).filter((name) => covered.includes(name) === matchesAny(others, name)),
    [],
  )
})

describe('a configuration with every section', () => {
  let site: ApplySite
  let empty: ApplySite
  let receiver: Receiver
  let mail: TestMailServer
  let mailLogins = 0
  let readerToken: string | undefined
  const secrets = (edition: string) => ({
    ANN: `hush-hush words ${edition}`,
    MAIL_SERVER_PASSWORD: `hush-hush-${edition}`,
    SIGNING: newSecret(),
    PLUGIN_GATE_KEY: `hush-hush-${edition}`,
    WEBHOOK_CHAT_URL: `${receiver.url}/hush-hush-${edition}`,
    WEBHOOK_CHAT_HEADER: `X-Key: hush-hush-${edition}`,
    REPOSITORY_NPM_FAR_PASSWORD: `hush-hush-${edition}`,
    REPOSITORY_NPM_FAR_TOKEN: `hush-hush-${edition}`,
    IDENTITY_PROVIDER_FORGE_CLIENT_SECRET: `hush-hush-${edition}`,
  })

  before(async () => {
    ;[site, empty, receiver] = await Promise.all([applySite(), applySite(), openReceiver()])
    mail = await openMailServer({
      disabledCommands: ['STARTTLS'],
      allowInsecureAuth: true,
      onAuth: (_, __, done) => {
        mailLogins++
        done(null, { user: 'us' })
      },
    })
    receiver.answer = (response) => void response.writeHead(200).end()
    const sigstore = await sigstoreServices()
    await sigstore.server.close()
    const { publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
    const settings = { key: { type: 'secret', about: 'A key' }, most: { type: 'number', about: 'A limit' } }
    await site.write('root.json', JSON.stringify(sigstore.trustRoot))
    await site.write('cosign.pub', publicKey.export({ type: 'spki', format: 'pem' }))
    await site.write('gate.js', pluginSource({ name: 'gate', settings }, 'export function validate() {}'))
    await site.write('all.yaml', example(receiver.url, mail.port, site.dir))
    for (const one of [site, empty]) {
      await one.api('POST', '/api/v1/edge-nodes', { name: 'office' })
      // The schedules are complete once a job has run.
      const { id } = Object(await one.api('POST', '/api/v1/jobs', { kind: 'retention' }))
      await until(async () => (await one.get(`/jobs/${id}`)).ended_at !== null)
      one.environment = secrets('1')
    }
  })
  after(() => Promise.all([site.close(), empty.close(), receiver.close(), mail.close()]))

  /** Checks that the dry run changes nothing, that it foretells the changes, and that those leave no difference. */
  async function rehearseAndApply(...flags: string[]): Promise<{ section: string; action: string }[]> {
    // Work in the background writes to these two.
    const isQuiet = (name: string) =>
      DECLARED.tables.get(name)?.is === 'carried' && !/^(webhook|job_schedule)$/.test(name)
    const state = async () => [
      await site.get('/configuration'),
      [...(await contentsOf(site.databaseUrl))].filter(([name]) => isQuiet(name)),
    ]
    const earlier = await state()
    const dry = await site.run('all.yaml', '--json', '--dry-run', ...flags)
    assert.equal(dry.code, 8, dry.err)
    assert.deepEqual(await state(), earlier)
    assert.doesNotMatch(dry.out, /hush-hush|whsec_/)
    assert.deepEqual(await site.run('all.yaml', '--json', ...flags), { ...dry, code: 0 })
    assert.match((await site.run('all.yaml', '--dry-run', ...flags)).out, /^No changes/)
    return JSON.parse(dry.out).changes
  }

  /** Runs the command with a token that may only read the configuration. */
  async function asReader(environment: Record<string, string>, ...args: string[]): Promise<Said> {
    readerToken ??= await site.token('configuration')
    const login = { CAIRN_URL: site.primaryUrl, CAIRN_TOKEN: readerToken }
    return cairn(['apply', ...args], { folder: site.dir, environment: { ...environment, ...login } })
  }

  it('a configuration is checked without its secrets by a token that only reads, which makes the primary ask no other machine', async () => {
    const plugin = `plugins: [{name: far, url: "${receiver.url}/far.js", sha256: "${'a'.repeat(64)}"}]`
    await site.write('far.yaml', plugin)
    const dry = await asReader({}, 'all.yaml', 'far.yaml', '--dry-run', '--json')
    assert.equal(dry.code, 8, dry.out)
    assert.deepEqual([receiver.received, mailLogins, existsSync(join(site.dir, 'backups'))], [[], 0, false])
    const titlesIn = ({ out }: Said): string[] =>
      JSON.parse(out).changes.map(({ action, noun, name }: Record<string, string>) => `${action} ${noun} ${name}`)
    const whole = titlesIn(await site.run('all.yaml', '--dry-run', '--json'))
    assert.deepEqual(titlesIn(dry).sort(), [...whole, 'create plugin far'].sort())
    assert.match(dry.out, /The plugin far was not checked/)
    assert.ok(receiver.received.length > 0 && mailLogins > 0)
  })

  it('a configuration is not applied by a token that only reads, which is told the scope that it lacks', async () => {
    assert.match((await asReader({}, 'far.yaml')).err, /only exports and dry runs; this needs the scope admin/)
  })

  it('a dry run shows the schedule that the settings of backups bring along', async () => {
    const { out } = await site.pipe(`backup_settings: {place: "${site.dir}/backups"}`, '--dry-run')
    assert.match(out, /^\+ schedule backup \(as a consequence\)/m)
  })

  it('is applied in the order of its dependencies, as its dry run foretold', async () => {
    const changed = new Set((await rehearseAndApply()).map(({ section }) => section))
    const words = Object.keys(Object((await site.get('/configuration/schema')).properties))
    assert.deepEqual([...changed].sort(), words.filter((word) => !(word in configurationHead.shape)).sort())
  })

  it('tells a token that only reads nothing about its secrets, whether that guesses right or wrong', async () => {
    const text = example(receiver.url, mail.port, site.dir)
    const edited = text
      .replace('quota_bytes: 1000', 'quota_bytes: 2000')
      .replace('client_id: c', 'client_id: d')
      .replace('username: us, password: {env: MAIL', 'username: we, password: {env: MAIL')
      .replace('most: 3', 'most: 4')
      .replace('project: web, header', 'header')
    const asked = receiver.received.length
    for (const [file, content, code] of [
      ['same.yaml', text, 0],
      ['edited.yaml', edited, 8],
    ] as const) {
      await site.write(file, content)
      const check = (guesses: Record<string, string>) => asReader(guesses, file, '--dry-run', '--take-over')
      const right = await check(site.environment)
      assert.equal(right.code, code, right.err)
      assert.match(right.out, /cannot compare secrets.*password of the user ann/)
      assert.deepEqual(await check(secrets('wrong')), right)
      assert.deepEqual(await check({}), right)
    }
    // Errors hide the values of references, which would show that an unknown field is spelled like the stored secret.
    const stored = 'upstream_auth: {username: us, password: {env: NO, or_stored: true}}'
    await site.write('guess.yaml', `repositories: [{key: npm-far, ${stored}, hush-hush-1: 1}]`)
    assert.match((await asReader({}, 'guess.yaml', '--dry-run')).err, /There is no field hush-hush-1/)
    assert.equal(receiver.received.length, asked)
  })

  it('the configuration is exported for a token that only reads, which can neither apply it nor do anything else', async () => {
    assert.deepEqual(await asReader({}, '--export'), await site.run('--export'))
    assert.equal((await asReader(site.environment, 'edited.yaml')).code, 4)
    const statusOf = async (token: string | undefined, method: string, path: string, body?: object) => {
      const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' }
      return (await fetch(site.primaryUrl + path, { method, headers, body: body ? JSON.stringify(body) : null })).status
    }
    const statuses = [
      await statusOf(readerToken, 'POST', '/api/v1/configuration/apply', { source: 'a', documents: [] }),
      await statusOf(readerToken, 'POST', '/api/v1/auth/tokens', { name: 'more', scopes: ['admin'] }),
      await statusOf(readerToken, 'GET', '/api/v1/admin/audit'),
      await statusOf(readerToken, 'GET', '/api/v1/repositories/npm-own'),
      await statusOf(await site.token('audit'), 'GET', '/api/v1/configuration'),
    ]
    assert.deepEqual(statuses, [403, 403, 403, 404, 403])
    await site.api('POST', '/api/v1/users', { username: 'plain', password: ADMIN_PASSWORD })
    const login = Object(await site.api('POST', '/api/v1/auth/login', { username: 'plain', password: ADMIN_PASSWORD }))
    assert.equal(await statusOf(login.access_token, 'GET', '/api/v1/configuration'), 403)
    await site.api('DELETE', '/api/v1/users/plain')
  })

  it('is named on the page of each resource in the console', async () => {
    const session = await consoleSession(site.primaryUrl, 'admin', ADMIN_PASSWORD)
    for (const { page } of Object((await site.get('/configuration/resources')).items))
      assert.ok((await session.get(page)).text.includes('all.yaml</code> owns'), page)
  })

  it('is exported without secrets, and the export changes nothing and rebuilds an empty registry', async () => {
    site.environment = {}
    // The bundled program loads the library for YAML in another way than the tests do.
    const env = { CAIRN_URL: site.primaryUrl, CAIRN_TOKEN: site.admin.replace('Bearer ', '') }
    const { stdout: out } = await promisify(execFile)(process.execPath, [PROGRAM, 'apply', '--export'], { env })
    assert.doesNotMatch(out, /hush-hush|whsec_/)
    assert.match(await site.apply('export.yaml', out), /^No changes/m)
    await empty.apply('export.yaml', out)
    assert.deepEqual(await empty.get('/configuration'), { ...parse(out), owner: 'export-2' })
  })

  it('fits the JSON schema, unlike a mistyped field', async () => {
    const schema = z.fromJSONSchema(await site.get('/configuration/schema'))
    schema.parse(parse(example(receiver.url, mail.port, site.dir)))
    schema.parse(await site.get('/configuration'))
    schema.parse({ repositories: [{ key: 'a', type: 'hosted', public: true, quota: '10GiB', complete_grants: true }] })
    assert.throws(() => schema.parse({ repositories: [{ key: 'a', formt: 'npm' }] }))
  })

  it('sends rotated secrets to upstreams and receivers, and keeps them out of the audit trail', async () => {
    site.environment = secrets('2')
    const sections = (await rehearseAndApply()).map(({ section }) => section)
    assert.deepEqual(sections.sort(), [
      'identity_providers',
      'mail_server',
      'plugins',
      'repositories',
      'users',
      'webhooks',
    ])
    await site.api('POST', '/api/v1/upstreams/npm-far/check')
    await site.api('POST', '/api/v1/webhooks/chat/test')
    assert.ok(receiver.received.some(({ headers }) => headers.authorization === `Basic ${btoa('us:hush-hush-2')}`))
    const { headers, text: body } =
      receiver.received.findLast(({ path }) => path.endsWith('hush-hush-2')) ?? assert.fail()
    const message = { id: String(headers['webhook-id']), atMs: Number(headers['webhook-timestamp']) * 1000, body }
    assert.equal(
      headers['webhook-signature'],
      signedHeaders([site.environment.SIGNING ?? ''], message)['webhook-signature'],
    )
    assert.doesNotMatch(JSON.stringify(await site.get('/admin/audit?limit=1000')), /hush-hush|whsec_/)
  })

  it('does not send the stored password of the mail server with other settings', async () => {
    assert.match(await site.refused('mail.yaml', 'mail_server: {username: other}', '--take-over'), /Enter the password/)
  })

  it('is pruned in one run', async () => {
    await site.write('all.yaml', '{}')
    await rehearseAndApply('--prune')
    const lists = Object.entries(await site.get('/configuration')).filter(([, value]) => Array.isArray(value))
    assert.deepEqual(
      lists.map(([name]) => name),
      ['schedules', 'users', 'nodes'],
    )
  })
})

it('an unchanged export undoes no emergency measure, in its first run or a later one', async (t) => {
  const own = await applySite()
  t.after(() => own.close())
  await own.apply(
    'set-up.yaml',
    `repositories: [{key: far, format: npm, repo_type: remote, upstream_url: "${own.primaryUrl}/far/", is_public: true}]
users: [{username: ann, is_admin: true}]
projects: [{key: web}]
service_accounts: [{project: web, username: web-ci}]
webhooks: [{name: ci, url: "${own.primaryUrl}/hook", events: [backup.late]}]
rules: [{kind: block, format: npm, name: tried, reason: a, only_reports: true}]
schedules: [{kind: retention, is_paused: false}]`,
  )
  const { out: exported } = await own.run('--export')
  const measures = {
    'repositories/far': {
      is_public: false,
      blocked: [{ name: 'colors', reason: 'b' }],
      reserved_names: ['@acme/*'],
      minimum_age_days: 9,
      quarantine_new_versions: true,
    },
    'users/ann': { is_admin: false, is_disabled: true },
    'users/web-ci': { is_disabled: true },
    'webhooks/ci': { is_enabled: false },
    safeguards: { minimum_age_days: 3 },
    'advisory-policy': { block_from: 'high' },
    'job-schedules/retention': { is_paused: true },
  }
  for (const [path, body] of Object.entries(measures)) await own.api('PATCH', `/api/v1/${path}`, body)
  const tried = Object((await own.get('/rules')).items).find((rule: { only_reports: boolean }) => rule.only_reports)
  await own.api('POST', `/api/v1/rules/${tried.id}/enforce`)
  const tightened = await own.get('/configuration')
  for (let run = 0; run < 2; run++) {
    const out = await own.apply('export.yaml', exported, '--take-over')
    assert.equal(out.match(/ keeps /g)?.length, 13, out)
    assert.deepEqual(await own.get('/configuration'), { ...tightened, owner: 'export-2' })
  }
  await own.apply('export.yaml', exported, '--lift')
  assert.equal((await own.run('--export', '--owner', 'export-1')).out, exported)
})
