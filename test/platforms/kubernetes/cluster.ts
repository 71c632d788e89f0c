/** The cluster that `.ci/cluster` has started around this process, and the chart in a namespace of it. */
import { randomUUID } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { it, type TestContext } from 'node:test'
import { packageRoot } from '../../../deploy/root.js'
import { built, type Client, program, type RunOptions, run, succeeds } from '../../clients/client.js'
import { untilDespiteErrors } from '../../support/fleet.js'

export const CLUSTER = process.env.CAIRN_TEST_CLUSTER ?? ''
const CHART = join(packageRoot(), 'deploy', 'kubernetes')
const ARCHIVE = process.env.CAIRN_TEST_IMAGE ?? join(packageRoot(), '.build', 'images', 'cairn.tar')
export const MACHINES = ['machine-1', 'machine-2']
export const HELM = built('helm')
/** Tells only a hang, on the slowest machine too. */
export const PATIENCE_MS = 480_000
export const TIMEOUT = `--timeout=${PATIENCE_MS}ms`

const KUBECTL = program('kubectl')
const LOG_LINES = 25

export interface Pod {
  metadata: { name: string; uid: string; deletionTimestamp?: string }
  spec: { nodeName: string; containers: { image: string }[] }
  status: {
    podIP: string
    phase: string
    containerStatuses?: { ready: boolean; restartCount: number; containerID: string }[]
  }
}

/** The URL under which pods reach a server on this process' loopback. */
export function fromPods(url: string): string {
  return url.replace('127.0.0.1', '10.200.0.100')
}

export class Namespace {
  readonly name: string
  readonly primary: string
  readonly nodes: string
  readonly #options: RunOptions

  constructor(name: string, home: string) {
    this.name = name
    this.primary = `cairn-primary.${name}.svc.cluster.local:8080`
    this.nodes = `cairn-node.${name}.svc.cluster.local:8080`
    this.#options = { cwd: home, home, variables: { KUBECONFIG: process.env.KUBECONFIG ?? '' } }
  }

  /** `level`: the pod security level that is enforced. */
  async create(level: string, secret: Record<string, string>): Promise<void> {
    await this.kubectl('create', 'namespace', this.name)
    await this.kubectl('label', 'namespace', this.name, `pod-security.kubernetes.io/enforce=${level}`)
    await this.apply({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'cairn' }, stringData: secret })
    await untilDespiteErrors(async () => Boolean(await this.kubectl('get', 'serviceaccount', 'default')), PATIENCE_MS)
  }

  kubectl(...args: string[]): Promise<string> {
    return this.#succeeds(KUBECTL, args)
  }

  helm(...args: string[]): Promise<string> {
    return this.#succeeds(HELM, args)
  }

  /** Runs ctr at the containerd of a machine. */
  ctr(machine: string, ...args: string[]): Promise<string> {
    const socket = join(CLUSTER, machine, 'containerd.sock')
    return succeeds(program('ctr'), ['--address', socket, '--namespace', 'k8s.io', ...args], this.#options)
  }

  /** Gives every machine the image that `.ci/image` has built, under these names. */
  async loadImage(...names: string[]): Promise<void> {
    const load = async (machine: string) => {
      const [image = ''] = /\S*cairn:test/.exec(await this.ctr(machine, 'images', 'import', ARCHIVE)) ?? []
      await this.ctr(machine, 'images', 'tag', image, ...names)
    }
    await Promise.all(MACHINES.map(load))
  }

  async apply(object: object): Promise<void> {
    await this.kubectl('apply', '--filename', await this.#file(object))
  }

  /** Installs or upgrades the release `cairn`, and does not wait for its pods. */
  async deploy(values: object, chart = CHART): Promise<void> {
    await this.helm('upgrade', '--install', 'cairn', chart, '--values', await this.#file(values))
  }

  /** Waits until all pods of these workloads are of their newest revision, and ready. */
  async rolledOut(...workloads: string[]): Promise<void> {
    for (const workload of workloads) await this.kubectl('rollout', 'status', workload, TIMEOUT)
  }

  /** Asks for the end of a pod as `kubectl drain` does. Rejects if a disruption budget forbids it. */
  async evict(name: string): Promise<void> {
    const eviction = await this.#file({ apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } })
    await this.kubectl(
      'create',
      '--raw',
      `/api/v1/namespaces/${this.name}/pods/${name}/eviction`,
      '--filename',
      eviction,
    )
  }

  async pods(component: string): Promise<Pod[]> {
    const found = await this.kubectl('get', 'pods', '--selector', `app.kubernetes.io/component=${component}`, '-ojson')
    return (JSON.parse(found) as { items: Pod[] }).items
  }

  /** What somebody needs to understand a failure after the cluster is gone. Never rejects. */
  async describe(): Promise<string> {
    const logs = ['logs', '--selector=app.kubernetes.io/name=cairn', '--prefix', `--tail=${LOG_LINES}`]
    const parts: string[] = []
    for (const args of [['get', 'pods', '-owide'], ['events', '--types=Warning'], logs])
      parts.push(await run(KUBECTL, ['-n', this.name, ...args], this.#options).then(({ output }) => output, String))
    return parts.join('\n')
  }

  #succeeds(client: Client, args: string[]): Promise<string> {
    return succeeds(client, ['--namespace', this.name, ...args], this.#options)
  }

  async #file(object: object): Promise<string> {
    const path = join(this.#options.home, `${randomUUID()}.json`)
    await writeFile(path, JSON.stringify(object))
    return path
  }
}

/** Returns an `it` whose tests are skipped after an earlier one has failed, and show the state of the pods when they fail. */
export function steps(current: () => Namespace): (title: string, body: (t: TestContext) => Promise<void>) => void {
  let hasFailed = false
  return (title, body) =>
    void it(title, async (t) => {
      if (hasFailed) return t.skip('an earlier test has failed')
      await body(t).catch(async (cause: unknown) => {
        hasFailed = true
        throw new Error(`${cause}\n${await current().describe()}`, { cause })
      })
    })
}
