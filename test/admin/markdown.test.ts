/** What becomes of a README: colours, task boxes, and limits for hostile ones. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { renderMarkdown } from '../../admin/markdown.js'

const rendered = async (text: string, isMarkdown = true) => (await renderMarkdown({ text, isMarkdown })).text
const fenced = (language: string, code: string) => `\`\`\`${language}\n${code}\n\`\`\`\n\n`

it('colours code in a known language, and keeps it text', async () => {
  const page = await rendered(fenced('JS', 'const a = "<img src=x>" // note'))
  assert.match(page, /<span class="k">const<\/span> a = <span class="s">&#34;&#60;img src=x&#62;&#34;<\/span>/)
  assert.match(page, /<span class="c">\/\/ note<\/span>/)
})

it('leaves code plain in unknown languages, in long blocks and lines, and after the share of one README', async () => {
  for (const [language, code] of [
    ['../../package', 'const a'],
    ['constructor', 'const a'],
    ['js', 'const a\n'.repeat(1000)],
    ['js', `const ${'a'.repeat(1000)}`],
  ] as const)
    assert.doesNotMatch(await rendered(fenced(language, code)), /<span/)
  const many = await rendered(fenced('js', `const a\n${'b\n'.repeat(800)}`).repeat(15))
  assert.equal(many.match(/class="k"/g)?.length, 7)
})

it('drops the classes that a publisher writes', async () => {
  assert.equal(await rendered('<span class="problem">a</span> <span class="hljs-keyword">b</span>'), '<p>a b</p>\n')
})

it('shows task boxes at the beginning of list items only', async () => {
  const page = await rendered('- [x] one\n- [ ] two\n- three [x] four\n\n[x] five')
  assert.deepEqual(page.match(/aria-label="[^"]+"|\[x\] \w+/g), [
    'aria-label="Done"',
    'aria-label="To do"',
    '[x] four',
    '[x] five',
  ])
})

it('says once why images are links, and only if there are any', async () => {
  const page = await rendered('![a](https://a.example/a.png) ![b](https://a.example/b.png)')
  assert.equal(page.match(/Images are links/g)?.length, 1)
  assert.doesNotMatch(await rendered('text'), /Images/)
})

it('cuts a huge README at about 32 kB, says so, and closes its elements', async () => {
  for (const text of ['"'.repeat(1e6), '語'.repeat(1e5), '- a.com\n'.repeat(1e4), '<div>a'.repeat(1e4)])
    for (const isMarkdown of [true, false]) {
      const page = await rendered(text, isMarkdown)
      assert.ok(Buffer.byteLength(page) < 34_000, `${Buffer.byteLength(page)} bytes`)
      assert.match(page, /Only the beginning is shown/)
      assert.equal(page.match(/<\w/g)?.length, page.match(/<\//g)?.length)
    }
})

it('renders a long README in another process, so that its cost delays nobody', async () => {
  let turns = 0
  const timer = setInterval(() => turns++, 1)
  const page = await rendered('!['.repeat(20_000)).finally(() => clearInterval(timer))
  assert.match(page, /Only the beginning is shown/)
  assert.ok(turns > 5, String(turns))
})

it("the links of a README's table of contents lead to its headings, under GitHub's anchors", async () => {
  const contents = '[a](#Getting-started) [b](#api-v2) [c](#api-v2-1) [d](#%C3%BCber) [e](#user-content-old)'
  const page = await rendered(
    `${contents}\n# Getting started\n## \`API\` v2!\n## API v2\n### Über\n<a name="old"></a><h2 id="content">x</h2>`,
  )
  const found = (pattern: RegExp) => [...page.matchAll(pattern)].map(([, name]) => name)
  const targets = ['getting-started', 'api-v2', 'api-v2-1', 'über', 'old'].map((name) => `readme-${name}`)
  assert.deepEqual(found(/href="#([^"]*)"/g), targets)
  assert.deepEqual(found(/ id="([^"]*)"/g), [...targets, 'readme-x', 'readme-content'])
})

it("shows GitHub's alerts with their title, and leaves other quotations as they are", async () => {
  assert.equal(
    await rendered('> [!IMPORTANT]\n> Read *this*.'),
    '<blockquote class="alert important">\n<p><strong class="kind">Important</strong>Read <em>this</em>.</p>\n</blockquote>\n',
  )
  for (const kind of ['NOTE', 'tip', 'WARNING', 'CAUTION'])
    assert.doesNotMatch(await rendered(`> [!${kind}]\n>\n> text`), /\[!/)
  for (const text of ['> [!DANGER]\n> a', '> [!NOTE] a', '[!NOTE]\na', '> a\n> [!NOTE]'])
    assert.doesNotMatch(await rendered(text), /class=/)
})
