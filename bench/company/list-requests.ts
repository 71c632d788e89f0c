/**
 * The requests for every list, search and page, about the largest things that the company has. REST's come from the OpenAPI document of the
 * running program and the console's from its list of pages, so a new one is measured without a change here. Each filter is tried with a
 * value that matches, and with one that matches nothing.
 */
import { pages } from '../../admin/pages/index.js'
import { get } from '../rig/rest.js'
import { documentPathOf, filePathOf } from './formats/makers.js'
import { type CompanyPlan, EVERYBODY, type PlannedPackage, userName, versionName } from './plan.js'

/** Values for parameters by their names. The first one is used while another parameter is varied. */
type SampleValues = Readonly<Record<string, readonly string[]>>

interface OpenApiParameter {
  name: string
  in: string
  required?: boolean
  schema: { enum?: string[] }
}

interface OpenApiPaths {
  paths: Record<string, { get?: { parameters?: OpenApiParameter[] } }>
}

const NOTHING = 'no-such-thing'
/** These replies hold a whole trail or repository, or are the result of checking one. Their time grows with it on purpose. */
const EXPORTS = /\/audit\/(?:export|verify)$|\/(?:repositories|browse)\/[^/]+\/sbom$/

export async function restRequests(url: string, plan: CompanyPlan): Promise<string[]> {
  const { paths } = JSON.parse((await get(`${url}/api/v1/openapi.json`)).body.toString('utf8')) as OpenApiPaths
  const requests = Object.entries(paths).flatMap(([pattern, { get: operation }]) => {
    if (!operation || EXPORTS.test(pattern)) return []
    const parameters = (operation.parameters ?? []).filter((one) => one.in === 'query')
    return samplesOf(plan).flatMap((values) =>
      queriesOf(parameters, values).map((query) => filled(pattern, values) + query),
    )
  })
  return [...new Set(requests)]
}

/** The searches that compare every row, as programs send them that do not ask for parts. */
export const WHOLE_SEARCHES = [`/api/v1/admin/audit?subject=${NOTHING}`, `/api/v1/search/artifacts?path=*${NOTHING}`]

/** Tabs, orders and further pages are found by following the links of these. */
export function pageRequests(plan: CompanyPlan): string[] {
  const requests = samplesOf(plan).flatMap((values) => [
    ...pages
      .filter(({ path }) => !EXPORTS.test(path))
      .map(({ path }) => filled(path.replace('{name*}', '{package}'), values)),
    `/admin/audit?subject=${NOTHING}`,
    ...(values.q ?? []).flatMap((q) =>
      ['/search', '/admin/who-uses', `/browse/${values.key?.[0]}`].map(
        (path) => `${path}?${new URLSearchParams({ q })}`,
      ),
    ),
  ])
  return [...new Set(requests)]
}

/** The lists that package managers read. */
export function clientRequests(plan: CompanyPlan): string[] {
  const { largestPackage, largestImage, virtual } = plan
  const [maven, pypi] = [largestOf(plan, 'maven'), largestOf(plan, 'pypi')]
  const searches = [largestPackage.repository.key, virtual.key].flatMap((key) =>
    ['client', NOTHING].map((text) => `/repository/${key}/-/v1/search?text=${text}`),
  )
  return [
    ...[largestPackage, throughVirtual(plan), largestImage, maven, pypi].map(documentPathOf),
    ...searches,
    `${documentPathOf(largestImage)}?n=100`,
    `/v2/${largestImage.repository.key}/${largestImage.name}/referrers/sha256:${'0'.repeat(64)}`,
    '/v2/_catalog?n=100',
    `/repository/${virtual.key}/${NOTHING}`,
    `/repository/${pypi.repository.key}/simple/`,
    `/repository/${pypi.repository.key}/pypi/${pypi.name}/json`,
    `/repository/${maven.repository.key}/`,
    documentPathOf(maven).replace(/[^/]*$/, ''),
  ]
}

function samplesOf(plan: CompanyPlan): SampleValues[] {
  return [plan.largestPackage, plan.largestImage, largestOf(plan, 'maven'), throughVirtual(plan)].map((one) => {
    const { key, format } = one.repository
    const path = filePathOf(one, 0).split('/').slice(3).join('/')
    const [first, last] = [versionName(0), versionName(one.versions - 1)]
    const library = plan.packages.find(({ repository }) => repository.format === format)?.dependencies[0]
    return {
      key: [key],
      repository: [key, NOTHING],
      format: [format],
      package: [one.name, library ?? 'typescript', NOTHING],
      version: [last, '9.9.9'],
      from: [first],
      to: [last],
      path: [path, path.replace(/[^/]*$/, ''), `*${NOTHING}`],
      prefix: [one.name.slice(0, 2), NOTHING],
      name: ['client', NOTHING],
      part: ['1', NOTHING],
      q: [one.name, 'client', 'typescript', NOTHING, '0'.repeat(40)],
      checksum: ['0'.repeat(64), '0'.repeat(40)],
      licence: ['MIT', NOTHING],
      username: [userName(0), NOTHING],
      user: [userName(0), NOTHING],
      group: [EVERYBODY, NOTHING],
      days: ['30'],
      hours: ['24'],
      since: ['2024-01-01T00:00:00Z'],
      until: ['2024-01-01T00:00:00Z'],
      limit: [],
      after: [],
    }
  })
}

/** The required parameters alone, and then with each value of each parameter. A search that can answer in parts is asked to. */
function queriesOf(parameters: readonly OpenApiParameter[], values: SampleValues): string[] {
  const valuesOf = ({ name, schema }: OpenApiParameter) =>
    name === 'partial' ? ['true'] : (schema.enum ?? values[name] ?? [NOTHING])
  const required = Object.fromEntries(
    parameters
      .filter((one) => one.required || one.name === 'partial')
      .map((one) => [one.name, valuesOf(one)[0] ?? NOTHING]),
  )
  const varied = parameters.flatMap((one) => valuesOf(one).map((value) => ({ ...required, [one.name]: value })))
  return [required, ...varied].map((query) => `?${new URLSearchParams(query)}`.replace(/\?$/, ''))
}

function filled(pattern: string, values: SampleValues): string {
  return pattern
    .replace('/users/{name}', '/users/{username}')
    .replace('/groups/{name}', '/groups/{group}')
    .replace(/\{(\w+)\*?\}/g, (_, name: string) => values[name]?.[0] ?? NOTHING)
}

/** The package with the most versions in the largest repository of a format. */
function largestOf({ packages }: CompanyPlan, format: string): PlannedPackage {
  return packages
    .filter(({ repository }) => repository.key === `${format}-0`)
    .reduce((largest, one) => (one.versions > largest.versions ? one : largest))
}

function throughVirtual({ largestPackage, virtual }: CompanyPlan): PlannedPackage {
  return { ...largestPackage, repository: { ...largestPackage.repository, key: virtual.key } }
}
