/** Giving and explaining rights at the console of a running primary, without scripts: grants, scopes of tokens, secrets of providers. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { type ConsoleSession, consoleSession, type Fields } from '../support/console-session.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet } from '../support/fleet.js'
import { keepSecrets } from '../support/heard.js'
import { CLIENT, testProvider } from '../support/openid-provider.js'

const PASSWORD = 'correct horse battery'

/** The text of a page, as people read it. */
const words = ({ text }: { text: string }) => text.replace(/<\/t[hd]>/g, ' ').replace(/<[^>]+>/g, '')

describe('the pages about rights', () => {
  let fleet: TestFleet
  let admin: ConsoleSession
  let ann: ConsoleSession
  before(async () => {
    fleet = await testFleet({ primary: { upstreamAllow: ['127.0.0.1'] } })
    await fleet.api('POST', '/api/v1/users', { username: 'ann', password: PASSWORD, groups: ['web team'] })
    for (const key of ['team-a', 'team-b', 'other'])
      await fleet.api('POST', '/api/v1/repositories', { key, format: 'generic' })
    for (const path of ['docs/a', 'secret/a']) assert.equal(await put(fleet.admin, `team-a/${path}`), 201)
    admin = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    ann = await consoleSession(fleet.primaryUrl, 'ann', PASSWORD)
  })
  after(() => fleet.close())

  const asAnn = `Basic ${Buffer.from(`ann:${PASSWORD}`).toString('base64')}`
  const put = async (authorization: string, path: string) =>
    (await fetch(`${fleet.primaryUrl}/repository/${path}`, { method: 'PUT', headers: { authorization }, body: 'x' }))
      .status
  const give = (fields: Fields, page = '/admin/grants') =>
    admin.post(page, { do: 'create', level: 'developer', ...fields })
  const withdrawAll = async () => {
    const { text } = await admin.get('/admin/grants')
    for (const [, of = ''] of text.matchAll(/name="of" value="([^"]+)"/g))
      assert.equal((await admin.post('/admin/grants', { do: 'withdraw', of })).status, 303)
    assert.match(words(await admin.get('/admin/grants')), /Nobody has been given access yet/)
  }

  it('give a team one folder, and list the grant at the group and at the repository', async () => {
    const made = await give({ who: 'web team', repository: 'team-a', path: 'docs' }, '/browse/team-a/access')
    const sentence = 'The group web team may read and publish in docs of team-a.'
    assert.ok(made.location.startsWith('/browse/team-a/access?'), made.text)
    for (const page of [made.location, '/admin/grants', '/admin/groups/web%20team', '/browse/team-a/access?path=docs/'])
      assert.ok(words(await admin.get(page)).includes(sentence), page)
    assert.deepEqual([await put(asAnn, 'team-a/docs/b'), await put(asAnn, 'team-a/docs-old/b')], [201, 403])
    const folder = await admin.get('/browse/team-a/access?path=docs/')
    assert.match(words(folder), /ann read and publish through the group web team/)
    const form = /href="([^"]+)">Give access/.exec(folder.text)?.[1]?.replaceAll('&#38;', '&') ?? assert.fail()
    assert.match((await admin.get(form)).text, /value="team-a".*value="docs\/"/s)
    assert.match(words(await admin.get('/browse/team-a/access')), /ann read and publish in some folders/)
    for (const page of ['/browse/team-a/access?path=docs-old/', '/browse/team-b/access'])
      assert.doesNotMatch(words(await admin.get(page)), /web team/, page)
    await withdrawAll()
  })

  it('a grant with exceptions is saved from the form, and named with them in every sentence', async () => {
    const made = await give({ who: 'ann', repository: 'team-a', except: ' secret \r\n\r\n<b>*\r\n' })
    const sentence = /may read and publish in team-a, except secret, &#60;b&#62;\*\./
    for (const page of [made.location, '/browse/team-a/access']) assert.match(words(await admin.get(page)), sentence)
    assert.match(words(await ann.get('/admin/rights')), sentence)
    assert.deepEqual([await put(asAnn, 'team-a/secret/c'), await put(asAnn, 'team-a/secrets/c')], [403, 201])
    await withdrawAll()
  })

  it('refuse what is probably a mistake, until it is saved anyway', async () => {
    const mistakes: [Fields, string][] = [
      [{ who: 'web taem', repository: 'team-a' }, 'There is no user or group web taem'],
      [{ who: 'ann', repository: 'taem-a' }, 'There is no repository taem-a'],
      [{ who: 'ann', repository: 'team-a', path: 'dosc/' }, 'There is nothing at dosc/ in team-a yet'],
      [{ who: 'ann', repository: 'team-a', except: 'secert' }, 'There is nothing at secert in team-a yet'],
      [{ who: 'everybody', repository: 'other' }, 'This lets anybody change packages without a log-in'],
    ]
    for (const [fields, reason] of mistakes) {
      const refused = await give(fields)
      assert.ok(refused.status === 400 && refused.text.includes(reason), refused.text)
      assert.ok(refused.text.includes('name="anyway"') && refused.text.includes(`value="${fields.repository}"`))
      assert.equal((await give({ ...fields, anyway: 'yes' })).status, 303, reason)
    }
    assert.match(words(await admin.get('/admin/grants')), /Everybody may read and publish in other/)
    await withdrawAll()
  })

  it('say that a deny for everybody stops only visitors without a log-in', async () => {
    const { location } = await give({ who: 'everybody', repository: 'other', effect: 'deny' })
    assert.match(words(await admin.get(location)), /only visitors without a log-in\. Every account keeps/)
    await withdrawAll()
  })

  it('ask what is meant by a name with two meanings', async () => {
    for (const name of ['ann', 'everybody']) {
      await fleet.api('POST', '/api/v1/groups', { name })
      const refused = await give({ who: name, repository: 'other', anyway: 'yes' })
      assert.ok(refused.status === 400 && refused.text.includes(`“group ${name}”`), refused.text)
      assert.equal((await give({ who: `group ${name}`, repository: 'other' })).status, 303)
      assert.ok(words(await admin.get('/admin/grants')).includes(`The group ${name} may`))
      await fleet.api('DELETE', `/api/v1/groups/${name}`)
    }
  })

  it('explain allowances and denials by user and by repository, each right in one line', async () => {
    assert.equal((await give({ who: 'ann', repository: 'team-*' })).status, 303)
    const denial = { who: 'ann', repository: 'team-a', path: 'secret', effect: 'deny', action: ['write'] }
    assert.equal((await give(denial)).status, 303)
    assert.match((await give({ ...denial, role: 'reader' })).text, /A grant needs either actions or a role/)
    const own = words(await ann.get('/admin/rights'))
    assert.match(own, /You may read and publish in team-a, team-b\./)
    assert.match(own, /You may not publish in secret of team-a\./)
    assert.match(words(await admin.get('/admin/rights?user=ann')), /ann may not publish in secret of team-a/)
    assert.equal(words(await admin.get('/admin/users/ann')).match(/ann may/g)?.length, 2)
    assert.equal(words(await admin.get('/admin/rights')).match(/You may/g)?.length, 1)
    const writers = async (path: string) =>
      (await admin.get(`/admin/rights?repository=team-a&action=write&path=${path}`)).text
    assert.ok((await writers('docs/x')).includes('/admin/users/ann"'))
    assert.ok(!(await writers('secret/x')).includes('/admin/users/ann"'))
    assert.equal((await ann.get('/admin/rights?user=admin')).status, 404)
    for (const page of ['/admin/rights?repository=team-a&action=write', '/browse/team-a/access'])
      assert.equal((await ann.get(page)).status, 403)
    await withdrawAll()
  })

  it("show a repository's administrator its grants, without forms and without those of other repositories", async () => {
    await give({ who: 'ann', repository: 'team-b', level: 'admin' })
    await give({ who: 'web team', repository: 'other', level: 'reader' })
    const seen = await ann.get('/browse/team-b/access')
    assert.match(words(seen), /ann may read, publish, delete and administer in team-b/)
    assert.ok(!seen.text.includes('name="do"') && !seen.text.includes('Give access') && !seen.text.includes('web team'))
    await withdrawAll()
  })

  it('suggest users, groups and everybody in one field, and no names of people to those who give no rights', async () => {
    const offered = async (session: ConsoleSession, who: string) => {
      const { text } = await session.get(`/admin/suggestions?_kind=user+or+group&_field=who&who=${who}`)
      return [...text.matchAll(/<option value="([^"]+)"/g)].map(([, name]) => name)
    }
    assert.deepEqual(await offered(admin, 'e'), ['web team', 'everybody'])
    assert.deepEqual(await offered(admin, 'an'), ['ann'])
    assert.deepEqual(await offered(ann, ''), [])
  })

  it('turn the choices for a token into scopes', async () => {
    const choices: [Fields, string[], string][] = [
      [{ may: 'read' }, ['read'], 'read in all repositories'],
      [{ may: 'all' }, ['*'], 'do everything that its owner may do'],
      [
        { may: 'publish', repositories: 'team-a, other' },
        ['read:team-a', 'write:team-a', 'read:other', 'write:other'],
        'read and publish in team-a, other',
      ],
      [{ may: 'all', scopes: 'delete:other/tmp/' }, ['delete:other/tmp/'], 'delete in other/tmp/'],
    ]
    for (const [fields, scopes, told] of choices) {
      const made = await admin.post('/admin/tokens', { do: 'create', name: told, ...fields })
      keepSecrets({ token: /<pre class="once"[^>]*>([^<]+)</.exec(made.text)?.[1] ?? assert.fail(made.text) })
      const { items } = (await fleet.api('GET', '/api/v1/auth/tokens')) as {
        items: { name: string; scopes: string[] }[]
      }
      assert.deepEqual(items.find(({ name }) => name === told)?.scopes.toSorted(), scopes.toSorted())
      assert.ok((await admin.post('/admin/tokens?effect=yes', { do: 'create', ...fields })).text.includes(told))
    }
    const mistyped = await admin.post('/admin/tokens', { do: 'create', name: 'x', repositories: 'taem-a' })
    assert.match(mistyped.text, /There is no repository taem-a.*name="anyway"/s)
  })

  it('create a rule for CI without replacing one of the same name', async () => {
    const rule = {
      do: 'create',
      key: 'ci',
      issuer: 'https://ci.example',
      claims: 'repository: acme/app',
      account: 'ann',
    }
    const made = await admin.post('/admin/trust-rules', { ...rule, may: 'publish', repositories: 'other' })
    assert.equal(made.status, 303, made.text)
    assert.equal((await admin.post('/admin/trust-rules', { ...rule, may: 'all' })).status, 409)
    assert.match(words(await admin.get(made.location)), /act as ann, with a token that may read and publish in other/)
  })

  it("keep a provider's secret after a mistake in another field, for the same session only, and never show it", async (t) => {
    const corp = await testProvider(fleet.primaryUrl)
    t.after(() => corp.close())
    const settings = { issuer: corp.url, client_id: CLIENT.id, client_secret: CLIENT.secret, allow_http: true }
    await fleet.api('POST', '/api/v1/identity-providers', { key: 'corp', kind: 'oidc', settings })
    const path = '/admin/identity-providers/corp'
    const edit = { do: 'edit', title: 'Corp', settings: JSON.stringify({ ...settings, client_secret: undefined }) }
    const again = { ...edit, client_secret: '', secret_kept: 'yes' }
    const mistake = async (client_secret: string) => {
      const { text } = await admin.post(path, { ...edit, settings: 'no JSON', client_secret })
      assert.ok(text.includes('name="secret_kept"') && !text.includes(client_secret), text)
    }
    await mistake('a wrong secret')
    assert.match((await admin.post(path, again)).text, /does not accept the client ID and secret/)
    await mistake(CLIENT.secret)
    const elsewhere = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    assert.match((await elsewhere.post(path, again)).text, /enter it again/)
    assert.equal((await admin.post(path, again)).status, 303)
    assert.match((await admin.post(path, again)).text, /enter it again/, 'a saved secret is forgotten')

    const recipe = { do: 'create', provider: 'oidc', key: 'No Key', issuer: corp.url, client_secret: CLIENT.secret }
    const { text } = await admin.post('/admin/new/identity-provider?provider=oidc', recipe)
    assert.ok(text.includes('Kept from your last attempt') && !text.includes(CLIENT.secret), text)
  })
})
