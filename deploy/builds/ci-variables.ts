/** Reads what a CI system says about its run. Only the variables that are named here are read, and none of them holds a secret. */

import type { BuildFact, BuildFacts } from '../../protocol/contract/records/workload.js'
import { cleanFacts } from '../../protocol/contract/wire/build-step.js'

type Variables = Readonly<Record<string, string | undefined>>
/** Joins values and text. undefined: one of the values is missing. */
type Joined = (parts: TemplateStringsArray, ...values: (string | undefined)[]) => string | undefined
/** `url` must be the same in all jobs of a run, since it identifies the run. */
type CiRun = Partial<Record<BuildFact | 'job', string | undefined>>

const all: Joined = (parts, ...values) => (values.every(Boolean) ? String.raw({ raw: parts }, ...values) : undefined)

/** In the order in which they are tried: Forgejo also sets the variables of GitHub. */
const SYSTEMS: Readonly<Record<string, (env: Variables) => CiRun | '' | false | undefined>> = {
  'Forgejo Actions': (env) => (env.FORGEJO_ACTIONS || env.GITEA_ACTIONS) && actionsRun(env, env.GITHUB_RUN_NUMBER),
  'GitHub Actions': (env) => env.GITHUB_ACTIONS && actionsRun(env, env.GITHUB_RUN_ID),
  'GitLab CI': (env) =>
    env.GITLAB_CI && {
      name: env.CI_PROJECT_PATH,
      number: env.CI_PIPELINE_ID,
      url: env.CI_PIPELINE_URL,
      source: env.CI_PROJECT_URL,
      commit: env.CI_COMMIT_SHA,
      ref: env.CI_COMMIT_REF_NAME,
      job: env.CI_JOB_NAME,
    },
  Woodpecker: (env) =>
    (env.CI === 'woodpecker' || env.CI_SYSTEM_NAME === 'woodpecker') && {
      name: env.CI_REPO,
      number: env.CI_PIPELINE_NUMBER,
      url: env.CI_PIPELINE_URL,
      source: env.CI_REPO_URL,
      commit: env.CI_COMMIT_SHA,
      ref: env.CI_COMMIT_REF,
      job: env.CI_STEP_NAME,
    },
  'Azure Pipelines': (env) =>
    env.TF_BUILD && {
      name: all`${env.SYSTEM_TEAMPROJECT}/${env.BUILD_DEFINITIONNAME}` ?? env.BUILD_DEFINITIONNAME,
      // A job can change BUILD_BUILDNUMBER.
      number: env.BUILD_BUILDID,
      url: all`${env.SYSTEM_COLLECTIONURI}${encodeURIComponent(env.SYSTEM_TEAMPROJECT ?? '')}/_build/results?buildId=${env.BUILD_BUILDID}`,
      source: env.BUILD_REPOSITORY_URI,
      commit: env.BUILD_SOURCEVERSION,
      ref: env.BUILD_SOURCEBRANCH,
      job: env.SYSTEM_JOBDISPLAYNAME,
    },
  CircleCI: (env) =>
    env.CIRCLECI && {
      name: all`${env.CIRCLE_PROJECT_USERNAME}/${env.CIRCLE_PROJECT_REPONAME}`,
      // CIRCLE_BUILD_NUM counts jobs.
      number: env.CIRCLE_WORKFLOW_ID ?? env.CIRCLE_BUILD_NUM,
      url: all`${/^\w+:\/\/[^/]+/.exec(env.CIRCLE_BUILD_URL ?? '')?.[0]}/workflow-run/${env.CIRCLE_WORKFLOW_ID}`,
      source: env.CIRCLE_REPOSITORY_URL,
      commit: env.CIRCLE_SHA1,
      ref: env.CIRCLE_TAG || env.CIRCLE_BRANCH,
      job: env.CIRCLE_JOB,
    },
  Buildkite: (env) =>
    env.BUILDKITE && {
      name: all`${env.BUILDKITE_ORGANIZATION_SLUG}/${env.BUILDKITE_PIPELINE_SLUG}`,
      number: env.BUILDKITE_BUILD_NUMBER,
      url: env.BUILDKITE_BUILD_URL,
      source: env.BUILDKITE_REPO,
      commit: env.BUILDKITE_COMMIT,
      ref: env.BUILDKITE_TAG || env.BUILDKITE_BRANCH,
      // The label of a step may be its command line.
      job: env.BUILDKITE_STEP_KEY,
    },
  'Bitbucket Pipelines': (env) =>
    env.BITBUCKET_BUILD_NUMBER && {
      name: env.BITBUCKET_REPO_FULL_NAME,
      number: env.BITBUCKET_BUILD_NUMBER,
      url: all`${env.BITBUCKET_GIT_HTTP_ORIGIN}/pipelines/results/${env.BITBUCKET_BUILD_NUMBER}`,
      source: env.BITBUCKET_GIT_HTTP_ORIGIN,
      commit: env.BITBUCKET_COMMIT,
      ref: env.BITBUCKET_TAG || env.BITBUCKET_BRANCH,
    },
  Jenkins: (env) =>
    (env.JENKINS_URL || env.JENKINS_HOME) && {
      name: env.JOB_NAME,
      number: env.BUILD_NUMBER,
      url: env.BUILD_URL,
      source: env.GIT_URL,
      commit: env.GIT_COMMIT,
      ref: env.BRANCH_NAME || env.GIT_BRANCH,
      job: env.STAGE_NAME,
    },
}

/** `page`: the number in the address of the run. Each attempt is a build of its own. */
function actionsRun(env: Variables, page: string | undefined): CiRun {
  const source = all`${env.GITHUB_SERVER_URL}/${env.GITHUB_REPOSITORY}`
  const attempt = env.GITHUB_RUN_ATTEMPT === '1' ? undefined : env.GITHUB_RUN_ATTEMPT
  return {
    name: all`${env.GITHUB_REPOSITORY}/${env.GITHUB_WORKFLOW}` ?? env.GITHUB_REPOSITORY,
    number: all`${env.GITHUB_RUN_NUMBER}.${attempt}` ?? env.GITHUB_RUN_NUMBER ?? env.GITHUB_RUN_ID,
    url: all`${source}/actions/runs/${page}`,
    source,
    commit: env.GITHUB_SHA,
    ref: env.GITHUB_REF,
    job: env.GITHUB_JOB,
  }
}

/** undefined: the variables are those of no known system. */
export function ciRunOf(env: Variables): { facts: BuildFacts; job: string | undefined } | undefined {
  for (const [system, read] of Object.entries(SYSTEMS)) {
    const run = read(env)
    if (run) return { facts: cleanFacts({ ...run, system }), job: cleanFacts({ name: run.job }).name }
  }
  return undefined
}
