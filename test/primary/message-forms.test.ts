/** How messages are paced, summarized and written for chats, and how mail reaches an SMTP server. */
import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import MarkdownIt from 'markdown-it'
import type { SMTPServerOptions } from 'smtp-server'
import { chatBody } from '../../primary/integrations/messages/chat.js'
import { sendMail } from '../../primary/integrations/messages/mail.js'
import type { OutgoingMessage } from '../../primary/integrations/messages/message.js'
import { dueMs, streakOf } from '../../primary/integrations/messages/pace.js'
import { CHATS, type Topic, type WaitingEvent } from '../../primary/integrations/messages/subscription.js'
import { EventSummary } from '../../primary/integrations/messages/summary.js'
import { selfSigned } from '../support/certificate.js'
import { openMailServer } from '../support/mail-server.js'

const SITE = 'https://cairn.example'
const EVIL =
  '`@channel` <!here> <https://evil.example|x> [y](https://evil.example)\r\nBcc: eve@evil.example\u202e www.evil.example'

function event(type: Topic, data: object = {}): WaitingEvent {
  const usual = { repository: 'npm-local', package: 'left', version: '1.0.0', by: 'ann', reason: 'unsigned' }
  return { type, time: '', paths: [], data: { ...usual, ...data } }
}

function messageOf(...events: WaitingEvent[]): OutgoingMessage {
  const summary = new EventSummary()
  for (const one of events) summary.add(one)
  return { id: 'an-id', title: summary.title, lines: (mark) => summary.lines(mark), causes: [] }
}

describe('the pace of messages', () => {
  /** The seconds at which messages are sent, for events at these seconds. */
  const messagesAt = (seconds: number[]) => {
    const sent: number[] = []
    let last = { sentAt: null as Date | null, streak: 0, retryAt: null }
    let waiting: { firstAt: Date; lastAt: Date } | undefined
    for (const atMs of [...seconds.map((second) => second * 1000), Number.MAX_SAFE_INTEGER]) {
      const sendMs = waiting && dueMs({ ...last, ...waiting }, undefined)
      if (waiting && sendMs !== undefined && sendMs <= atMs) {
        sent.push(sendMs / 1000)
        last = { ...last, sentAt: new Date(sendMs), streak: streakOf({ ...last, ...waiting }) + 1 }
        waiting = undefined
      }
      waiting = { firstAt: waiting?.firstAt ?? new Date(atMs), lastAt: new Date(atMs) }
    }
    return sent
  }
  const every = (seconds: number, count: number) => Array.from({ length: count }, (_, i) => i * seconds)

  it('a hundred versions in a row are one message', () => assert.deepEqual(messagesAt(every(2, 100)), [218]))

  it('events that are hours apart are each told after 20 seconds', () =>
    assert.deepEqual(messagesAt(every(3600, 3)), [20, 3620, 7220]))

  it('an import of three hours is at most seven messages, however fast its versions come', () => {
    for (const seconds of [1, 19, 21, 90, 600])
      assert.ok(messagesAt(every(seconds, 10_800 / seconds)).length <= 7, `${seconds}`)
  })
})

it('a held version is named first among thousands of published ones', () => {
  const published = Array.from({ length: 3000 }, (_, i) => event('version.published', { package: `pad-${i % 1000}` }))
  const { title, lines } = messageOf(...published, event('version.held'))
  assert.equal(title, '1 version quarantined, 3,000 versions published in npm-local')
  const shown = lines(String)
  assert.deepEqual(shown[0], {
    text: 'left 1.0.0 is quarantined in npm-local: unsigned',
    page: '/browse/npm-local/why/left?version=1.0.0',
  })
  assert.deepEqual([shown.length, shown.at(-1)?.text], [8, '… and 2,982 more versions published'])
})

describe('messages for chats', () => {
  const hostile = messageOf(
    event('version.rejected', { package: `a)${EVIL}`, version: '', by: 'a.@all', reason: EVIL }),
  )

  it('Mattermost: read as Markdown, names and reasons yield no mention and no link', () => {
    const { text } = JSON.parse(chatBody('mattermost', hostile, SITE))
    const page = new MarkdownIt({ html: false, linkify: true }).render(text)
    assert.deepEqual(page.match(/(?<=<a href=")\w+:\/*[^/]*/g), [SITE, SITE])
    assert.doesNotMatch(page.replace(/<code>.*?<\/code>|<a href="[^"]*">/g, ''), /@|evil/)
    assert.doesNotMatch(text, /<[^>]*\|/)
  })

  it("Slack: the only markup in angle brackets is the registry's links, and Slack looks for no other", () => {
    const { text, blocks } = JSON.parse(chatBody('slack', hostile, SITE))
    assert.equal(text, '1 version rejected in npm-local')
    for (const block of blocks) {
      assert.deepEqual([block.type, block.text.type, block.text.verbatim], ['section', 'mrkdwn', true])
      assert.doesNotMatch(block.text.text.replace(/<https:\/\/cairn\.example\/[^|<>]*\|[\w ]+>$/, ''), /[<>]|:\/\//)
    }
  })

  it('Teams: an Adaptive Card whose texts are runs, which are not read as Markdown', () => {
    const json = chatBody('teams', hostile, SITE)
    assert.equal(JSON.parse(json).attachments[0].contentType, 'application/vnd.microsoft.card.adaptive')
    const types = new Set([...json.matchAll(/"type":"([^"]+)"/g)].map(([, type]) => type))
    assert.deepEqual([...types], ['message', 'AdaptiveCard', 'RichTextBlock', 'TextRun', 'Action.OpenUrl'])
    assert.doesNotMatch(json, /:\/\/evil/)
  })

  it('the longest message stays within the limits of every chat', () => {
    const long = (i: number) =>
      event('version.rejected', { package: `${i}${'💥'.repeat(500)}`, reason: '&'.repeat(900) })
    const message = messageOf(...Array.from({ length: 50 }, (_, i) => long(i)))
    for (const chat of CHATS) assert.ok(Buffer.byteLength(chatBody(chat, message, SITE)) < 16_383, chat)
    for (const { text } of JSON.parse(chatBody('slack', message, SITE)).blocks) assert.ok(text.text.length <= 3000)
  })
})

describe('mail', () => {
  let dir: string
  let tls: { key: string; cert: string }
  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-mail-'))
    await selfSigned(join(dir, 'key'), join(dir, 'cert'))
    tls = { key: await readFile(join(dir, 'key'), 'utf8'), cert: await readFile(join(dir, 'cert'), 'utf8') }
  })
  after(() => rm(dir, { recursive: true, force: true }))

  const LOGIN = 'ann:p%40ss%2Fword@'
  const onAuth: SMTPServerOptions['onAuth'] = ({ username, password }, _, done) =>
    password === 'p@ss/word' ? done(null, { user: username }) : done(new Error(`Not ${password}`))
  /** `url`: HOST stands for the server. */
  const attempt = async (
    options: SMTPServerOptions | undefined,
    url: string,
    { isTrusted = true, reason = '' } = {},
  ) => {
    const server = await openMailServer(options && { ...tls, onAuth, ...options })
    const from = { url: url.replace('HOST', `127.0.0.1:${server.port}`), from: 'cairn@cairn.example' }
    const mail = { to: 'bob@corp.example', message: messageOf(event('version.held', { reason })), site: SITE }
    const failure = await sendMail(
      { ...from, ca: isTrusted ? tls.cert : undefined },
      mail,
      new AbortController().signal,
    )
    await server.close()
    return { error: failure?.error, mail: server.received[0] }
  }

  it('logs in after STARTTLS, and over TLS', async () => {
    for (const [secure, scheme] of [
      [false, 'smtp'],
      [true, 'smtps'],
    ] as const) {
      const { error, mail } = await attempt({ secure }, `${scheme}://${LOGIN}HOST`)
      assert.deepEqual([error, mail?.isSecure, mail?.user], [undefined, true, 'ann'])
    }
  })

  it('sends a password without TLS only when the operator says so', async () => {
    const plain = { disabledCommands: ['STARTTLS'], allowInsecureAuth: true }
    assert.match((await attempt(plain, `smtp://${LOGIN}HOST`)).error ?? '', /offers no STARTTLS/)
    assert.equal((await attempt(plain, `smtp://${LOGIN}HOST?starttls=never`)).mail?.user, 'ann')
  })

  it('says in words what is wrong, without the password', async () => {
    const errorOf = async (...given: Parameters<typeof attempt>) => (await attempt(...given)).error ?? ''
    assert.equal(await errorOf({}, 'smtp://ann:wrong@HOST'), 'The mail server refuses the user name or the password')
    assert.match(await errorOf({}, 'smtp://HOST'), /refuses the sender: 530 /)
    assert.match(await errorOf({}, `smtp://${LOGIN}HOST`, { isTrusted: false }), /certificate/)
    assert.match(await errorOf({ secure: true }, `smtps://${LOGIN}HOST`, { isTrusted: false }), /certificate/)
    assert.match(await errorOf({}, 'smtps://HOST'), /port 465 usually takes TLS/)
  })

  it('a reason adds no header, no recipient and no link', async () => {
    const { mail } = await attempt(undefined, 'smtp://HOST', { reason: EVIL })
    assert.deepEqual([mail?.to, mail?.headers.bcc], [['bob@corp.example'], undefined])
    assert.match(mail?.headers.subject ?? '', /\) Bcc: eve@evil\.example www\[\.\]evil\.example$/)
    assert.deepEqual(mail?.text.match(/\w+:\/\/[^/]+/g), [SITE, SITE])
  })
})
