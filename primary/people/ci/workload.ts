/** Reads what the verified token of a CI system says about its run. A token of another kind names only its subject. */
import type { JWTPayload } from 'jose'
import type { BuildFact, Workload } from '../../../protocol/contract/records/workload.js'
import { cleanFacts } from '../../../protocol/contract/wire/build-step.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import { triggerOf } from './trigger.js'

/** Joins claims and text. undefined: one of the claims is missing. */
type ClaimText = (parts: TemplateStringsArray, ...names: string[]) => string | undefined
type StatedRun = Partial<Record<BuildFact | 'run', string | undefined>>

const CIRCLE = 'oidc.circleci.com'

/** The first system whose claims name a run describes the token. */
const SYSTEMS: readonly ((claim: ClaimText, issuer: string) => StatedRun)[] = [
  (claim, issuer) => {
    const isForgejo = issuer.endsWith('/api/actions')
    const server = issuer
      .replace(/^https:\/\/token\.actions\.githubusercontent\.com(\/.*)?$/, 'https://github.com')
      .replace(/^https:\/\/token\.actions\.([\w-]+\.ghe\.com)(\/.*)?$/, 'https://$1')
      .replace(/\/(_services\/token|api\/actions)$/, '')
    const [path, attempt = '1'] = [claim`${'repository'}`, claim`${'run_attempt'}`]
    const page = claim`actions/runs/${isForgejo ? 'run_number' : 'run_id'}`
    const number = claim`${'run_number'}`
    return {
      run: claim`${'repository'} ${'run_id'}`?.concat(` ${attempt}`),
      system: isForgejo ? 'Forgejo Actions' : 'GitHub Actions',
      name: claim`${'repository'}/${'workflow'}` ?? path,
      number: attempt === '1' ? number : number?.concat(`.${attempt}`),
      url: page && `${server}/${path}/${page}`,
      source: `${server}/${path}`,
      commit: claim`${'sha'}`,
      ref: claim`${'ref'}`,
    }
  },
  (claim) => ({
    run: claim`${'project_path'} ${'pipeline_id'}`,
    system: 'GitLab CI',
    name: claim`${'project_path'}`,
    number: claim`${'pipeline_id'}`,
    url: claim`${'iss'}/${'project_path'}/-/pipelines/${'pipeline_id'}`,
    source: claim`${'iss'}/${'project_path'}`,
    commit: claim`${'sha'}`,
    ref: claim`${'ref_path'}` ?? claim`${'ref'}`,
  }),
  (claim) => ({
    run: claim`${'organization_slug'}/${'pipeline_slug'} ${'build_number'}`,
    system: 'Buildkite',
    name: claim`${'organization_slug'}/${'pipeline_slug'}`,
    number: claim`${'build_number'}`,
    commit: claim`${'build_commit'}`,
    ref: claim`${'build_tag'}` ?? claim`${'build_branch'}`,
  }),
  (claim) => ({
    run: claim`${`${CIRCLE}/workflow-id`}`,
    system: 'CircleCI',
    number: claim`${`${CIRCLE}/workflow-id`}`,
    source: claim`${`${CIRCLE}/vcs-origin`}`,
    ref: claim`${`${CIRCLE}/vcs-ref`}`,
  }),
  (claim) => ({
    run: claim`${'repositoryUuid'} ${'pipelineUuid'}`,
    system: 'Bitbucket Pipelines',
    ref: claim`${'branchName'}`,
  }),
  // The subject of a token from Jenkins is the address of the job.
  (claim) => ({ run: claim`${'sub'} ${'build_number'}`, number: claim`${'build_number'}` }),
]

export function workloadOf(claims: JWTPayload): Workload {
  const claim: ClaimText = (parts, ...names) => {
    const values = names.map((name) => claims[name])
    const isStated = (value: unknown) => typeof value === 'number' || (typeof value === 'string' && value !== '')
    return values.every(isStated) ? String.raw({ raw: parts }, ...values) : undefined
  }
  const issuer = String(claims.iss)
  const { run, ...facts } = SYSTEMS.map((read) => read(claim, issuer)).find((one) => one.run !== undefined) ?? {}
  const { name: subject = '' } = cleanFacts({ name: String(claims.sub) })
  const trigger = triggerOf(claims)
  const known = { ...(run !== undefined && { run: sha256(run) }), ...(trigger && { trigger }) }
  return { issuer, subject, ...known, facts: cleanFacts(facts) }
}
