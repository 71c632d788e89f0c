/** The list of builds, the page of one, and the builds on the page of a version. */
import type { z } from 'zod'
import {
  buildDetailsShape,
  buildInputList,
  type buildInputShape,
  buildList,
  buildOutputList,
  type buildShape,
  versionBuildsShape,
} from '../../../protocol/rest/shapes/builds.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { filledValue } from '../../form.js'
import { type Content, type Html, html } from '../../html.js'
import { api, queryOf } from '../../rest.js'
import { ago, listing, moment, pager, properties, row, table } from '../../table.js'
import { count, duration } from '../../units.js'
import { address } from '../address.js'
import { type AdminPage, adminPath, type PageContext } from '../page.js'
import type { PackageVersion } from './version.js'

type Build = z.output<typeof buildShape>
type BuildDetails = z.output<typeof buildDetailsShape>

const PATH = '/admin/builds'
const SHOWN = '50'
const NAMED_OUTPUTS = 3
const FACTS = {
  system: 'CI system',
  name: 'Pipeline',
  number: 'Run',
  url: 'Page',
  source: 'Source',
  commit: 'Commit',
  ref: 'Branch or tag',
} as const

const list: AdminPage = {
  path: PATH,
  link: { text: 'Builds', for: 'user' },
  show: async ({ rest, query, forms, nowMs }) => {
    const filter = { name: filledValue(query, 'name'), commit: filledValue(query, 'commit') }
    const after = query.get('after')
    const page = await rest.get(api`/builds`, buildList, { ...filter, limit: SHOWN, after: after ?? undefined })
    const form = forms.filterForm('Find', query, (fields) => [
      fields.text('name', 'Pipeline'),
      fields.text('commit', 'Commit'),
    ])
    const rows = page.items.map((build) =>
      row(buildLink(build), result(build), outputLinks(build), shortCommit(build), ago(build.started_at, nowMs)),
    )
    const empty = html`No build was found. <code>cairn run</code> and <code>cairn build record</code> record them, and so does a publish from CI without secrets.`
    const builds = table(['Build', 'Result', 'Outputs', 'Commit', 'Started'], rows, empty)
    return { title: 'Builds', content: html`${form}${listing(builds, pager(PATH, filter, page, after))}` }
  },
}

const one: AdminPage = {
  path: `${PATH}/{name}`,
  show: async (context) => {
    const build = await context.rest.get(api`/builds/${context.params.name ?? ''}`, buildDetailsShape)
    const leftOut = build.left_out
      ? html`<p class="notice">${count(build.left_out, 'reported file')} could not be recorded: not known here, not published by this build, or too many.</p>`
      : undefined
    const sections = [factsOf(build), leftOut, await outputsOf(context), stepsOf(build), await inputsOf(context)]
    return { title: titleOf(build), content: sections }
  },
}

export const buildPages: readonly AdminPage[] = [list, one]

/** Nodes have no build records. */
export async function buildsOfVersion(context: PageContext, version: PackageVersion): Promise<Content> {
  if (!context.hasAccounts) return undefined
  const query = { package: version.package, version: version.id }
  const found = await context.rest
    .get(api`/repositories/${version.repository}/version/builds`, versionBuildsShape, query)
    .catch((error: unknown) => {
      if (!(error instanceof RegistryError)) throw error
    })
  if (!found) return undefined
  const line = (build: Build) =>
    html`<li>${buildLink(build)} <small>${ago(build.started_at, context.nowMs)}</small></li>`
  const all = `/admin/who-uses?${queryOf({ q: `${version.package}@${version.id}`, format: version.format })}`
  const section = (title: string, builds: Build[], more?: Content) =>
    builds.length > 0 && html`<section><h2>${title}</h2><ul class="links">${builds.map(line)}</ul>${more}</section>`
  return [
    section('Built by', found.built_by),
    section('Used by builds', found.used_by, found.next !== null && html`<p><a href="${all}">More</a></p>`),
  ]
}

export function buildLink(build: Build): Html {
  return html`<a href="${adminPath`/builds/${build.id}`}">${titleOf(build)}</a>`
}

export function outputLinks({ outputs, output_versions: all }: Build): Content {
  if (all === 0) return '—'
  const links = outputs.slice(0, NAMED_OUTPUTS).map((output, i) => html`${i > 0 && ', '}${versionLink(output)}`)
  return html`${links}${all > NAMED_OUTPUTS && ` and ${all - NAMED_OUTPUTS} more`}`
}

function titleOf({ id, name, number }: Build): string {
  if (name === null) return `Build ${id}`
  return number === null ? name : `${name} #${number}`
}

function result({ exit_code: code }: Pick<Build, 'exit_code'>): Content {
  if (code === null) return '—'
  return code === 0 ? 'succeeded' : html`<strong>failed</strong> <small>exit code ${code}</small>`
}

function shortCommit({ commit }: Build): Content {
  return commit === null ? '—' : html`<code>${commit.slice(0, 12)}</code>`
}

function versionLink({ repository, package: name, version }: Build['outputs'][number]): Html {
  return html`<a href="${address.package(repository, name, version)}">${name}</a> ${shortened(version)}`
}

/** Images and their manifests are named by digests. */
function shortened(name: string): string {
  return /^sha\d+:/.test(name) ? name.slice(0, 19) : name
}

function factsOf(build: BuildDetails): Html {
  const rows = Object.entries(FACTS).flatMap(([fact, title]) => {
    const value = build[fact as keyof typeof FACTS]
    if (value === null) return []
    const isLink = (fact === 'url' || fact === 'source') && /^https?:\/\//.test(value)
    const shown = isLink ? html`<a href="${value}" rel="noopener noreferrer nofollow">${value}</a>` : value
    return row(title, shown, build.verified.some((one) => one === fact) ? html`<strong>verified</strong>` : 'reported')
  })
  const note =
    build.issuer === null
      ? `${build.owner} has reported these facts. Cairn cannot check them.`
      : `Verified facts are from a token that ${build.issuer} has signed. Steps and inputs are reported by the build.`
  const head = properties(['Result', result(build)], ['Started', moment(build.started_at)], ['Account', build.owner])
  return html`${head}${rows.length > 0 && html`<section><h2>Origin</h2>${table(['Fact', 'Value', 'Known as'], rows, '')}<p class="note">${note}</p></section>`}`
}

function stepsOf({ steps }: BuildDetails): Content {
  if (steps.length === 0) return undefined
  const rows = steps.map((step) => {
    const ms = Date.parse(step.ended_at ?? '') - Date.parse(step.started_at ?? '')
    return row(step.name ?? 'without a name', result(step), moment(step.started_at, true), ms >= 0 ? duration(ms) : '—')
  })
  return html`<section><h2>Steps</h2>${table(['Step', 'Result', 'Started', 'Took'], rows, '')}</section>`
}

async function outputsOf({ rest, params, query, path }: PageContext): Promise<Html> {
  const after = query.get('outputs') ?? undefined
  const page = await rest.get(api`/builds/${params.name ?? ''}/outputs`, buildOutputList, { limit: SHOWN, after })
  const rows = page.items.map((file) => row(...fileCells(file), file.is_verified ? 'at the publish' : 'afterwards'))
  const more = page.next !== null && html`<p><a href="${path}?${queryOf({ outputs: page.next })}">More outputs</a></p>`
  return html`<section><h2>Outputs</h2>${table(['Output', 'Repository', 'File', 'SHA-256', 'Linked'], rows, 'Nothing that you may see.')}${more}</section>`
}

async function inputsOf({ rest, params, query, path }: PageContext): Promise<Html> {
  const after = query.get('after')
  const asked = { limit: SHOWN, after: after ?? undefined }
  const page = await rest.get(api`/builds/${params.name ?? ''}/inputs`, buildInputList, asked)
  const rows = page.items.map((file) => row(...fileCells(file)))
  return html`<section><h2>Inputs</h2>${table(['Input', 'Repository', 'File', 'SHA-256'], rows, 'Nothing that you may see.')}${pager(path, {}, page, after)}</section>`
}

function fileCells(file: z.output<typeof buildInputShape>): [Content, ...Content[]] {
  const { repository, path, sha256 } = file
  const digest = sha256 === null ? '—' : html`<code title="${sha256}">${sha256.slice(0, 12)}</code>`
  return [versionLink(file), repository, shortened(path?.split('/').at(-1) ?? '—'), digest]
}
