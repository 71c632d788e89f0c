/** The console's pages about repositories, at a running primary and without a browser. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { plant } from '../access/flowers.js'
import { type ConsoleSession, consoleSession } from '../support/console-session.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet } from '../support/fleet.js'
import type { Send } from '../support/memory-fleet.js'
import { digestOf, IMAGE, INDEX } from '../support/oci-registry.js'

const PASSWORD = 'correct horse battery'

const decoded = (text: string) => text.replace(/&#(\d+);/g, (_, code: string) => String.fromCharCode(Number(code)))
const mainOf = (page: string) => page.slice(page.indexOf('<main'))
/** The words that a reader sees. */
const wordsOf = (page: string) => decoded(mainOf(page).replace(/<[^>]*>/g, ' ')).replace(/\s+/g, ' ')

describe('the pages about repositories', () => {
  let fleet: TestFleet
  let admin: ConsoleSession
  let ann: ConsoleSession
  const client: Send = (path, init) =>
    fetch(fleet.primaryUrl + path, { ...init, headers: { ...init?.headers, authorization: fleet.admin } })
  const known = async (path: string) =>
    (await fleet.api('GET', `/api/v1/repositories/${path}`)) as Record<string, unknown>
  const words = async (path: string, as = admin) => wordsOf((await as.get(path)).text)

  before(async () => {
    fleet = await testFleet({ primary: { upstreamAllow: ['127.0.0.1'] } })
    const drafts = [
      ...['one', 'two', 'three'].map((key) => ({ key, format: 'npm' })),
      { key: 'secret', format: 'npm', is_public: false },
      { key: 'away', format: 'npm', repo_type: 'remote', upstream_url: 'http://127.0.0.1:9/' },
      { key: 'images', format: 'oci', quota_bytes: 1024 ** 2 },
      { key: 'files', format: 'generic' },
    ]
    for (const draft of drafts) await fleet.api('POST', '/api/v1/repositories', { is_public: true, ...draft })
    for (const [key, format] of Object.entries({ one: 'npm', images: 'oci', files: 'generic' }))
      await plant(client, `/repository/${key}`, format, 'violet')
    await fleet.api('POST', '/api/v1/users', { username: 'ann', password: PASSWORD })
    admin = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    ann = await consoleSession(fleet.primaryUrl, 'ann', PASSWORD)
  })
  after(() => fleet.close())

  it('the list names formats and kinds in plain words, and tells sizes to auditors only', async () => {
    assert.match(await words('/browse'), /images OCI OCI Local [\d.]+ (?:B|KiB)/)
    assert.match(await words('/browse', ann), /away npm npm Remote files/)
    assert.doesNotMatch(await words('/browse', ann), /Size|secret/)
  })

  it('a new virtual repository preselects nothing private or broken', async () => {
    const asked = await admin.post('/admin/upstreams', { do: 'check', of: 'away' })
    assert.match(await words(asked.location), /Asked 1 upstream: 0 answered well/)
    const { text } = await admin.get('/admin/new/repository?format=npm&type=virtual')
    const checked = [...text.matchAll(/name="member" value="(\w+)" checked/g)].map(([, key]) => key)
    assert.deepEqual(checked, ['one', 'three', 'two'])
    assert.match(wordsOf(text), /secret Local, private .*away Remote, its upstream has problems/)
  })

  it('members keep the order of the form, and move up by one place, also among equal priorities', async () => {
    const draft = { do: 'create', format: 'npm', type: 'virtual', key: 'all', member: ['two', 'one', 'three'] }
    assert.match(await words((await admin.post('/admin/new/repository', draft)).location), /Created all\./)
    const raised = async (of: string) => {
      assert.equal((await admin.post('/browse/all/settings', { do: 'raise', of })).status, 303)
      return (await known('all')).members
    }
    assert.deepEqual(await raised('three'), ['two', 'three', 'one'])
    for (const member_key of ['one', 'two', 'three'])
      await fleet.api('POST', '/api/v1/repositories/all/members', { member_key, priority: 5 })
    assert.deepEqual(await raised('two'), ['two', 'one', 'three'])
    assert.equal((await admin.post('/browse/all/settings', { do: 'raise', of: 'two' })).status, 409)
  })

  it('the list of images shows their tags', async () => {
    const path = '/repository/images/v2/violet/manifests'
    const shown = await client(`${path}/latest`)
    const image = { headers: { 'content-type': shown.headers.get('content-type') ?? '' }, body: await shown.text() }
    for (const tag of ['pr-7', '1.9', '1.10'])
      assert.ok((await client(`${path}/${tag}`, { method: 'PUT', ...image })).ok)
    const listed = async () => ((await known('images/packages?tags=true')) as { items: { tags: string[] }[] }).items
    await fleet.settled()
    assert.deepEqual((await listed())[0]?.tags, ['latest', '1.10', '1.9', 'pr-7'])
    assert.match(await words('/browse/images'), /violet .*1\.9 pr-7/)
  })

  it('the page of a file links to its package only if that has a page, which indexes and layers have not', async () => {
    for (const [format, index] of Object.entries({ helm: 'index.yaml', rubygems: 'versions' })) {
      await fleet.api('POST', '/api/v1/repositories', { key: `with-${format}`, format })
      await plant(client, `/repository/with-${format}`, format, 'violet')
      assert.equal((await client(`/repository/with-${format}/${index}`)).status, 200)
      const { items } = (await known(`with-${format}/artifacts`)) as { items: { path: string }[] }
      const links = new Set<string>()
      for (const { path } of items) {
        const { text } = await admin.get(`/browse/with-${format}/files/${path}`)
        for (const [, link = ''] of text.matchAll(/href="(\/browse\/[^/"]+\/package\/[^"]*)"/g))
          links.add(decoded(link))
      }
      assert.ok(links.size > 0, format)
      for (const link of links) assert.equal((await admin.get(link)).status, 200, link)
      await fleet.api('DELETE', `/api/v1/repositories/with-${format}`)
    }
  })

  it('plain files are shown as folders, which lead to uploads and access for those who may', async () => {
    await fleet.settled()
    assert.doesNotMatch(await words('/browse/files'), /Packages|Newest version/)
    assert.match((await admin.get('/browse/files?name=file')).text, /href="\/browse\/files\/files\/violet\/file.txt"/)
    const links = /href="\/browse\/files\/(upload|access)\?path=violet%2F"/g
    const offered = async (as: ConsoleSession) =>
      [...(await as.get('/browse/files/files/violet/')).text.matchAll(links)].map(([, tab]) => tab)
    assert.deepEqual([await offered(admin), await offered(ann)], [['upload', 'access'], []])
    assert.match(
      (await admin.get('/browse/files/upload?path=violet%2F')).text,
      /name="field-path"[^>]* value="violet\/"/,
    )
  })

  it('a list or a search never says of a file that was just stored that there is none', async () => {
    await fleet.api('POST', '/api/v1/repositories', { key: 'fresh', format: 'generic' })
    const pages = ['/browse/fresh?name=', '/search?q=']
    for (const [i, name] of ['aster', 'bluebell', 'cowslip', 'foxglove'].entries()) {
      assert.equal((await client(`/repository/fresh/${name}.txt`, { method: 'PUT', body: name })).status, 201)
      assert.match(await words(pages[i % 2] + name), new RegExp(`${name} ?\\.txt|being brought up to date`))
    }
    await fleet.api('DELETE', '/api/v1/repositories/fresh')
  })

  it('a plain file is removed from its page, and can be restored', async () => {
    const of = 'violet/file.txt'
    const { location } = await admin.post(`/browse/files/files/${of}`, { do: 'remove', of })
    assert.match(await words(location), /Removed violet\/file.txt\..* File Removed/)
    assert.equal((await client(`/repository/files/${of}`)).status, 404)
    assert.match(
      await words((await admin.post('/browse/files/removed', { do: 'restore', of })).location),
      /Restored violet/,
    )
    assert.equal((await client(`/repository/files/${of}`)).status, 200)
  })

  it('a usual retention rule is previewed by one click, saved by the next, and then shown as a sentence', async () => {
    const link = /href="([^"]+)"><strong>Pull requests after 14 days/.exec(
      (await admin.get('/browse/images/retention')).text,
    )
    const { text } = await admin.get(decoded(link?.[1] ?? ''))
    assert.match(wordsOf(text), /Nothing in images would go today/)
    const fields = decoded(/name="fields" value="([^"]+)"/.exec(text)?.[1] ?? '')
    const { location } = await admin.post('/browse/images/retention', { do: 'save', fields })
    assert.match(await words(location), /images now has 1 rule.*Removes images tagged only pr-\* after 14 days\./)
    const rule = { name: 'pull requests', versions: 'tag:pr-*', keep_newest: 0, keep_days: 14 }
    assert.deepEqual((await known('images/retention')).rules, [rule])
  })

  it('a draft that is wrong stays in the form and cannot be saved', async () => {
    const { text } = await admin.get('/browse/one/retention?draft=yes&rules=1&shown=0&name0=a&days0=soon')
    assert.match(text, /value="soon"[\s\S]*role="alert">soon is not a whole number/)
    assert.doesNotMatch(text, /Save these rules/)
  })

  it('the form for a block takes its values from the address, and says what it will do', async () => {
    assert.match(
      await words('/browse/one/rules?new=yes&name=violet&versions=1.0.0'),
      /Nobody will get violet 1\.0\.0\./,
    )
    const block = { do: 'create', name: 'violet', versions: '1.0.0', reason: 'Leaks' }
    const { location } = await admin.post('/browse/one/rules', block)
    assert.match(
      await words(location),
      /Nobody gets violet 1\.0\.0\. Leaks .*Withheld at the moment .*violet 1\.0\.0 blocked/,
    )
  })

  it('a block for a package that does not exist is saved only when somebody insists', async () => {
    const block = { do: 'create', name: 'voilet', reason: 'Leaks' }
    const refused = await admin.post('/browse/two/rules', block)
    assert.match(wordsOf(refused.text), /two has no package voilet.*Block it even if/)
    assert.deepEqual((await known('two')).blocked, [])
    await admin.post('/browse/two/rules', { ...block, anyway: 'yes' })
    assert.deepEqual((await known('two')).blocked, [{ name: 'voilet', reason: 'Leaks' }])
  })

  it('a block that names the tag of an image refuses that image', async () => {
    const block = { do: 'create', name: 'violet', reason: 'Leaks' }
    const refused = await admin.post('/browse/images/rules', { ...block, versions: '1.*' })
    assert.match(wordsOf(refused.text), /An image is blocked by its name, and one of its tags or its digest/)
    assert.equal((await admin.post('/browse/images/rules', { ...block, versions: '1.9' })).status, 303)
    assert.equal((await client('/repository/images/v2/violet/manifests/1.9')).ok, false)
  })

  it('a block that names an index, by its tag or its digest, refuses the images of its platforms too', async () => {
    for (const name of ['tagged', 'pinned']) {
      await plant(client, '/repository/images', 'oci', name)
      const manifests = `/repository/images/v2/${name}/manifests`
      const image = Buffer.from(await (await client(`${manifests}/latest`)).arrayBuffer())
      const part = { mediaType: IMAGE, digest: digestOf(image), size: image.length }
      const body = Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType: INDEX, manifests: [part] }))
      const headers = { 'content-type': INDEX }
      assert.equal((await client(`${manifests}/multi`, { method: 'PUT', body, headers })).status, 201)
      const block = { do: 'create', name, versions: name === 'tagged' ? 'multi' : digestOf(body), reason: 'Leaks' }
      assert.equal((await admin.post('/browse/images/rules', block)).status, 303)
      for (const reference of ['multi', part.digest])
        assert.equal((await client(`${manifests}/${reference}`)).status, 403, `${name} ${reference}`)
    }
  })

  it('the minimum age and the reserved names are told in a sentence while somebody types', async () => {
    const effect = async (fields: Record<string, string>) =>
      (await admin.post('/browse/away/rules?effect=yes', fields)).text
    assert.match(
      await effect({ do: 'minimum-age', days: '3', exceptions: 'a\nb' }),
      /wait 3 days .*except for a and b\.$/,
    )
    assert.equal(await effect({ do: 'names', reserved: '@acme/*' }), 'Other registries are never asked for @acme/*.')
  })

  it('the space of a repository is shown against its quota', async () => {
    assert.match(await words('/browse/images/space'), /of 1\.0 MiB; [\d.]+ KiB left .*Removing it frees/)
  })
})
