/** Connects clients to a repository, on a person's machine or in CI: lines to copy for each client, and a token that is made right there. */

import type { z } from 'zod'
import { newTokenShape } from '../../../protocol/rest/shapes/new-token.js'
import { guideShape, memberList, repositoryShape } from '../../../protocol/rest/shapes/records.js'
import { ONLY_POSIX } from '../../../protocol/runtime/shell-command.js'
import { copyable, copyableLines } from '../../copy.js'
import { type Content, type Html, html } from '../../html.js'
import { api, queryOf, type RestReader } from '../../rest.js'
import { moment } from '../../table.js'
import { address } from '../address.js'
import { clientTabs } from '../client-tabs.js'
import { type AdminPage, adminPath, type PageContext, type PageView } from '../page.js'
import { type ShellChoice, shellLinks } from '../shell-choice.js'
import { formatIn } from './kinds.js'
import { connectCommand, nodeOffer } from './nearby-node.js'

type Repository = z.output<typeof repositoryShape>
type Guide = z.output<typeof guideShape>
type GuideStep = Guide['clients'][number]['steps'][number]
type NewToken = z.output<typeof newTokenShape>

const LIFETIMES: [string, string][] = [
  ['1', '1 day'],
  ['30', '30 days'],
  ['90', '90 days'],
  ['365', '1 year'],
]
const RIGHTS: [string, string][] = [
  ['read', 'Install'],
  ['publish', 'Install and publish'],
]

/** Titles of the steps that hand a client its token. */
const [LOG_IN, IN_CI] = ['Log in', 'In CI']

export const connectPages: readonly AdminPage[] = [
  {
    path: '/browse/{repository}/connect',
    tab: 'connect',
    isOpen: true,
    show: (context) => connectView(context, context.query.get('client')),
    handlers: {
      token: async ({ rest, form, params }) => {
        const key = params.repository ?? ''
        const publishes = form.get('right') === 'publish'
        const draft = {
          name: `${key}: ${publishes ? 'publish' : 'install'}${form.get('where') === 'ci' ? ' in CI' : ''}`,
          scopes: [...(await readScopes(rest, key)), ...(publishes ? [await writeScope(rest, key)] : [])],
          expires_in_days: Number(form.get('days')),
        }
        const token = newTokenShape.parse(await rest.send('POST', api`/auth/tokens`, draft))
        return { view: (context) => connectView(context, form.get('client'), token) }
      },
    },
    needsFreshLogin: ['token'],
  },
]

/** Reading a virtual repository needs the right to read its members, too. */
async function readScopes(rest: RestReader, key: string, seen = new Set<string>()): Promise<string[]> {
  if (seen.has(key)) return []
  seen.add(key)
  const found = await rest.find(api`/repositories/${key}/members`, memberList)
  const below: string[] = []
  for (const { member_key } of found?.items ?? []) below.push(...(await readScopes(rest, member_key, seen)))
  return [`read:${key}`, ...below]
}

/** Publishing to a virtual repository needs the right in the member that stores the packages. */
async function writeScope(rest: RestReader, key: string): Promise<string> {
  const member = (await rest.find(api`/repositories/${key}`, repositoryShape))?.publish_to
  return member ? writeScope(rest, member) : `write:${key}`
}

/** `token`: has just been made, and is shown this once. */
async function connectView(context: PageContext, client: string | null, token?: NewToken): Promise<PageView> {
  const { rest, params, query, path, shell } = context
  const key = params.repository ?? ''
  const repository = await rest.get(api`/repositories/${key}`, repositoryShape)
  const isCi = query.get('where') === 'ci'
  // A runner need not be where the visitor is.
  const offer = isCi ? {} : await nodeOffer(context, key)
  const {
    clients,
    has_setup,
    part_of,
    token_placeholder: placeholder,
  } = await rest.get(api`/repositories/${key}/guide`, guideShape, { site: offer.site, shell })
  const place = (where: string | undefined, text: string) =>
    html`<a href="${path}?${queryOf({ where, client: client ?? undefined, shell: query.get('shell') ?? undefined })}"${isCi === (where === 'ci') && html` aria-current="true"`}>${text}</a>`
  const tabs = clients.map((one) => {
    const steps = isCi ? stepsInCi(one.steps, placeholder, shell) : stepsAtHome(one.steps, placeholder, token?.value)
    return { client: one.client, content: steps.map((step) => stepOf(step, one.client)) }
  })
  const form = tokenForm(context, repository, {
    client: client ?? '',
    where: isCi ? 'ci' : '',
    node: offer.site ? 'near' : '',
    shell: query.get('shell') ?? '',
  })
  const credential = token
    ? newToken(token, isCi)
    : isCi
      ? waysInCi(context, repository, form)
      : html`<p>${whyToken(repository)}</p>${form}`
  return {
    title: `Connect to ${key}`,
    content: html`<div class="connect"><section><h2>Where will you use it?</h2><nav class="orders places" aria-label="Where the client runs">${place(undefined, 'On my machine')}${place('ci', 'In CI')}</nav></section>
<section><h2>${isCi && !token ? 'Choose how the job logs in' : 'Token'}</h2>${credential}</section>
<section><h2>Set up your client</h2>${await widerSource(rest, repository, part_of[0])}${offer.content}${shellLinks(context)}${clientTabs(tabs, client)}${has_setup && (await connectCommand(context, key))}</section></div>`,
  }
}

/**
 * Many clients install everything from one address, so a repository with only the organisation's own packages is seldom the right source.
 */
async function widerSource(rest: RestReader, repository: Repository, wider: string | undefined): Promise<Content> {
  const { key, repo_type } = repository
  if (repo_type !== 'local') return undefined
  const limit = `${key} has only what was published to it.`
  if (wider !== undefined) {
    const { publish_to } = await rest.get(api`/repositories/${wider}`, repositoryShape)
    const publishing = publish_to === key ? 'hands publishes to it' : `use ${key} only to publish`
    return html`<p class="notice">${limit} To install other packages from the same address, <a href="${address.repository(wider)}/connect">connect to ${wider}</a>, which includes it, and ${publishing}.</p>`
  }
  const hasDependencies = (await formatIn(rest, repository))?.versioning === 'numbers'
  return (
    hasDependencies &&
    html`<p class="note">${limit} For public packages from the same address, an administrator can combine it with a remote repository.</p>`
  )
}

function stepsAtHome(steps: readonly GuideStep[], placeholder: string, token = placeholder): GuideStep[] {
  const own = steps.filter(({ title }) => title !== IN_CI)
  return own.map((step) => ({ ...step, code: step.code.replaceAll(placeholder, token) }))
}

/** The step for CI replaces those that contain the token. Commands that remain take it from the same variable. */
function stepsInCi(steps: readonly GuideStep[], placeholder: string, shell: ShellChoice): GuideStep[] {
  const variableIn = ({ code }: GuideStep) =>
    shell === 'powershell' && !code.startsWith(ONLY_POSIX) ? '$env:CAIRN_TOKEN' : '$CAIRN_TOKEN'
  const ci = steps.find(({ title }) => title === IN_CI)
  const others = steps
    .filter(
      (step) =>
        step !== ci && !(ci && step.code.includes(placeholder) && (step.title === LOG_IN || step.file !== null)),
    )
    .map((step) => ({ ...step, code: step.code.replaceAll(placeholder, variableIn(step)) }))
    .filter(({ code }) => code !== ci?.code)
  const isFirst = ({ title }: GuideStep) => title === 'Set up'
  const logIn = ci ? [{ ...ci, title: 'Use the token' }] : []
  return [...others.filter(isFirst), ...logIn, ...others.filter((step) => !isFirst(step))]
}

function stepOf({ title, code, file }: GuideStep, client: string): Html {
  return html`<h3>${title}</h3>${file !== null && html`<p class="note">In <code>${file}</code></p>`}${copyableLines(code, `${title}, ${client}`)}`
}

function whyToken({ is_public }: Repository): string {
  return is_public ? 'Installing needs no token here, publishing does.' : 'Clients log in with a token.'
}

/** `kept`: what the page shows again afterwards. */
function tokenForm(
  context: PageContext,
  { key, is_public }: Repository,
  kept: Record<'client' | 'where' | 'node' | 'shell', string>,
): Content {
  const { forms, visitor, path, hasAccounts, publishes } = context
  const query = Object.fromEntries(new URLSearchParams(queryOf(kept)))
  if (!visitor.session)
    return hasAccounts
      ? html`<p><a href="/admin/login?${queryOf({ next: `${path}?${queryOf(kept)}` })}">Log in</a> to get a token.</p>`
      : html`<p>Tokens are made at the primary, and work here, too.</p>`
  if (is_public && !publishes(key)) return html`<p>You may only install from here, so you need no token.</p>`
  return forms.form('token', { button: 'Create token', query, hidden: kept }, (fields) => [
    publishes(key)
      ? fields.select('right', 'Rights', RIGHTS, 'publish')
      : html`<input type="hidden" name="right" value="read">`,
    fields.select('days', 'Valid for', LIFETIMES, '90'),
  ])
}

/** The best way comes first. Each is linked for those who can set it up; others learn whom to ask. */
function waysInCi({ administers, manages }: PageContext, repository: Repository, form: Content): Html {
  const { project } = repository
  const account =
    project === undefined
      ? 'This repository belongs to no project yet.'
      : manages(project)
        ? html`<a href="${adminPath`/projects/${project}`}?new=account#service-accounts">Create one in ${project}</a>`
        : `Ask an administrator of the project ${project}.`
  return html`<p>${whyToken(repository)} The lines below read the token from the variable <code>CAIRN_TOKEN</code>.</p><div class="credentials">
<div class="card"><h3>Trusted CI <span class="tag good">best</span></h3><p>For GitHub Actions, GitLab CI and others whose jobs can prove who they are. No secret is stored: each job gets a token for a few minutes.</p><p>${administers ? html`<a href="/admin/trust-rules">Set up Trusted CI</a>` : 'Ask an administrator of this registry.'}</p></div>
<div class="card"><h3>A service account</h3><p>For any other CI of a team. Its token belongs to the project, and goes on working when people leave.</p><p>${account}</p></div>
<div class="card"><h3>Your own token</h3><p>For trying things out. It acts in your name, and ends with your account.</p>${form}</div></div>`
}

function newToken({ value, expires_at }: NewToken, isCi: boolean): Html {
  const use = isCi
    ? html`Store the token in your CI as the secret <code>CAIRN_TOKEN</code>.`
    : 'The token is in the lines below.'
  return html`<p class="said" role="status">${use} It is shown only now, and valid until ${expires_at === null ? 'you revoke it' : moment(expires_at)}.</p>
${copyable(value, 'Token', true)}<p class="note"><a href="/admin/tokens">Your tokens</a></p>`
}
