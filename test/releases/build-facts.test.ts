/** The facts about a build that come from the variables and the tokens of CI systems. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { ciRunOf } from '../../deploy/builds/ci-variables.js'
import { workloadOf } from '../../primary/people/ci/workload.js'
import { BUILD_FACTS, type BuildFacts } from '../../protocol/contract/records/workload.js'
import { cleanFacts } from '../../protocol/contract/wire/build-step.js'

const line = (facts: BuildFacts = {}) => BUILD_FACTS.map((fact) => facts[fact] ?? '-').join(' | ')
const pairs = (text: string) => Object.fromEntries(text.split(/\s+/).map((pair) => pair.split(/=(.*)/, 2)))
const ACTIONS = `GITHUB_ACTIONS=true GITHUB_SERVER_URL=https://git.example GITHUB_REPOSITORY=a/b GITHUB_WORKFLOW=ci
  GITHUB_RUN_ID=900 GITHUB_RUN_NUMBER=7 GITHUB_SHA=abc GITHUB_REF=refs/heads/main`

for (const [variables, expected] of [
  [
    `${ACTIONS} GITHUB_RUN_ATTEMPT=2`,
    'GitHub Actions | a/b/ci | 7.2 | https://git.example/a/b/actions/runs/900 | https://git.example/a/b | abc | refs/heads/main',
  ],
  [
    `${ACTIONS} GITHUB_RUN_ATTEMPT=1 FORGEJO_ACTIONS=true`,
    'Forgejo Actions | a/b/ci | 7 | https://git.example/a/b/actions/runs/7 | https://git.example/a/b | abc | refs/heads/main',
  ],
  [
    'CI=woodpecker CI_REPO=a/b CI_PIPELINE_NUMBER=7 CI_PIPELINE_URL=https://ci.example/7 CI_COMMIT_SHA=abc',
    'Woodpecker | a/b | 7 | https://ci.example/7 | - | abc | -',
  ],
  [
    `TF_BUILD=True SYSTEM_COLLECTIONURI=https://ci.example/org/ SYSTEM_TEAMPROJECT=a BUILD_DEFINITIONNAME=b BUILD_BUILDID=7
     BUILD_REPOSITORY_URI=https://org@ci.example/org/a/_git/b BUILD_SOURCEVERSION=abc`,
    'Azure Pipelines | a/b | 7 | https://ci.example/org/a/_build/results?buildId=7 | https://ci.example/org/a/_git/b | abc | -',
  ],
  [
    `CIRCLECI=true CIRCLE_PROJECT_USERNAME=a CIRCLE_PROJECT_REPONAME=b CIRCLE_WORKFLOW_ID=w CIRCLE_BUILD_NUM=7 CIRCLE_TAG=
     CIRCLE_BUILD_URL=https://ci.example/gh/a/b/7 CIRCLE_REPOSITORY_URL=git@git.example:a/b.git CIRCLE_BRANCH=main`,
    'CircleCI | a/b | w | https://ci.example/workflow-run/w | git.example:a/b.git | - | main',
  ],
  [
    'BUILDKITE=true BUILDKITE_ORGANIZATION_SLUG=a BUILDKITE_PIPELINE_SLUG=b BUILDKITE_BUILD_NUMBER=7 BUILDKITE_TAG=v1',
    'Buildkite | a/b | 7 | - | - | - | v1',
  ],
  [
    'BITBUCKET_BUILD_NUMBER=7 BITBUCKET_REPO_FULL_NAME=a/b BITBUCKET_GIT_HTTP_ORIGIN=http://git.example/a/b',
    'Bitbucket Pipelines | a/b | 7 | http://git.example/a/b/pipelines/results/7 | http://git.example/a/b | - | -',
  ],
  [
    'JENKINS_URL=https://ci.example/ JOB_NAME=a/b BUILD_NUMBER=7 GIT_URL=https://me:secret@git.example/b GIT_COMMIT=abc',
    'Jenkins | a/b | 7 | - | https://git.example/b | abc | -',
  ],
] as const)
  it(`reads the variables of ${expected.split(' | ')[0]}`, () =>
    assert.equal(line(ciRunOf(pairs(variables))?.facts), expected))

it('knows no CI system by the variable CI alone', () => assert.equal(ciRunOf({ CI: 'true' }), undefined))

for (const [system, claims, expected] of [
  [
    'GitHub Enterprise',
    'iss=https://git.example/_services/token repository=a/b workflow=ci run_id=900 run_number=7 run_attempt=2 sha=abc',
    'GitHub Actions | a/b/ci | 7.2 | https://git.example/a/b/actions/runs/900 | https://git.example/a/b | abc | -',
  ],
  [
    'GitHub with data residency',
    'iss=https://token.actions.octo.ghe.com/octo repository=a/b workflow=ci run_id=900 run_number=7',
    'GitHub Actions | a/b/ci | 7 | https://octo.ghe.com/a/b/actions/runs/900 | https://octo.ghe.com/a/b | - | -',
  ],
  [
    'GitLab',
    'iss=https://git.example project_path=a/b pipeline_id=7 sha=abc ref=main',
    'GitLab CI | a/b | 7 | https://git.example/a/b/-/pipelines/7 | https://git.example/a/b | abc | main',
  ],
  [
    'Buildkite',
    'organization_slug=a pipeline_slug=b build_number=7 build_commit=abc build_branch=main',
    'Buildkite | a/b | 7 | - | - | abc | main',
  ],
  ['a cluster', 'iss=https://cluster.example sub=system:serviceaccount:a:b', '- | - | - | - | - | - | -'],
] as const)
  it(`reads the claims in a token of ${system}`, () => assert.equal(line(workloadOf(pairs(claims)).facts), expected))

it('keeps no credential of an address, and no link that is not http', () => {
  for (const [address, expected] of [
    ['https://me:p@ss@git.example/a?token=secret#secret', 'https://git.example/a'],
    ['https://me:12/secret@git.example/a', undefined],
    ['https://me:a#secret@git.example/a', undefined],
    ['me:secret@git.example:a', 'git.example:a'],
  ])
    assert.equal(cleanFacts({ source: address }).source, expected)
  assert.deepEqual(cleanFacts({ url: 'javascript:alert(1)', name: ' a\u001b\0b\n' }), { name: 'ab' })
})
