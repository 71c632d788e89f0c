/**
 * The Helm chart on a real cluster with two machines, with a Postgres and an S3 service outside it. The tests are one story: each begins
 * where the one before it ended. They run with `.ci/cluster npm test platforms/kubernetes.`, after `.ci/image`. If CAIRN_TEST_OLD_RELEASE
 * names a clone of an earlier release, the story begins with its chart.
 */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, type TestContext } from 'node:test'
import { whoUsesShape } from '../../protocol/rest/shapes/who-uses.js'
import { newHome, program, succeeds } from '../clients/client.js'
import { ADMIN_PASSWORD, eventually, signIn, until, untilDespiteErrors } from '../support/fleet.js'
import { publishDocument } from '../support/npm-package.js'
import { writeLayout } from '../support/oci-layout.js'
import { type OciRegistry, ociRegistry } from '../support/oci-registry.js'
import { S3Service } from '../support/s3-service.js'
import { query, withDatabase } from '../support/shared-postgres.js'
import { tgz } from '../support/tar-writer.js'
import { CLUSTER, fromPods, MACHINES, Namespace, PATIENCE_MS, type Pod, steps, TIMEOUT } from './kubernetes/cluster.js'
import { CRANE, FILE, IMAGE, PACKAGE, underLoad } from './kubernetes/load.js'

const OLD = process.env.CAIRN_TEST_OLD_RELEASE
const [FIRST_IMAGE, NEXT_IMAGE] = ['images.example/cairn:first', 'images.example/cairn:next']
const [PRIMARIES, NODES] = ['statefulset/cairn-primary', 'statefulset/cairn-node']
const PRIMARIES_SECRET = randomBytes(32).toString('hex')
const MIRROR = '127.0.0.1:8081'
const ARCHITECTURE = process.arch === 'x64' ? 'amd64' : process.arch

describe('Cairn on Kubernetes', { skip: CLUSTER === '' && '.ci/cluster starts the cluster' }, () => {
  let home: string
  let s3: S3Service
  let upstream: OciRegistry
  /** The namespace with the registry that runs. */
  let cairn: Namespace
  let admin: string
  const step = steps(() => cairn)
  const acknowledged: string[] = []

  before(async () => {
    home = await newHome(CLUSTER)
    s3 = await S3Service.start()
    upstream = await ociRegistry()
    cairn = new Namespace('first', home)
    await cairn.loadImage(FIRST_IMAGE, NEXT_IMAGE)
  })
  after(() => Promise.allSettled([s3?.close(), upstream?.close()]))

  step('installs under the pod security level "restricted", and passes helm test', async () => {
    await cairn.create('restricted', await newSecret())
    await cairn.deploy(values(FIRST_IMAGE), OLD && join(OLD, 'deploy', 'kubernetes'))
    await cairn.rolledOut(PRIMARIES, NODES)
    await cairn.helm('test', 'cairn', TIMEOUT)
    admin = await patiently(() => signIn(`http://${cairn.primary}`))
    await nodesAreOnline(['cairn-node-0', 'cairn-node-1'])
  })

  step('runs a pod from an image that was pushed through a node', async () => {
    for (const [key, format] of Object.entries({ files: 'generic', images: 'oci', packages: 'npm' }))
      await call('POST', '/api/v1/repositories', { key, format, is_public: true })
    await call('PUT', FILE, 'released')
    await call('PUT', `/repository/packages/${PACKAGE}`, publishDocument({ name: PACKAGE, version: '1.0.0' }))
    const { value: token } = await call<{ value: string }>('POST', '/api/v1/auth/tokens', { name: 'crane' })
    for (const host of [cairn.primary, cairn.nodes]) await crane('auth', 'login', host, '-u', 'admin', '-p', token)
    await writeLayout(join(home, 'layout'), await runnableLayer(), [ARCHITECTURE])
    await nodesHaveCaughtUp()
    await crane('push', '--insecure', join(home, 'layout'), `${cairn.nodes}/${IMAGE}`)
    await nodesHaveCaughtUp()

    // The node has no certificate, which containerd accepts only when it is told.
    const hosts = join(CLUSTER, 'machine-1', 'etc', 'certs.d', cairn.nodes)
    await mkdir(hosts)
    await writeFile(join(hosts, 'hosts.toml'), `server = "http://${cairn.nodes}"\n[host."http://${cairn.nodes}"]\n`)
    await runPod('machine-1', `${cairn.nodes}/${IMAGE}`)
  })

  step('rolls an upgrade of two primaries and two nodes, and no client fails', async (t) => {
    const failures = await loaded(t, async () => {
      await cairn.deploy(values(NEXT_IMAGE))
      await cairn.rolledOut(PRIMARIES, NODES)
    })
    assert.deepEqual(failures, [])
    const pods = [...(await cairn.pods('primary')), ...(await cairn.pods('node'))]
    assert.deepEqual(
      pods.map(({ spec }) => spec.containers[0]?.image),
      Array(4).fill(NEXT_IMAGE),
    )
    await nodesAreOnline(['cairn-node-0', 'cairn-node-1'])
  })

  step('lets one node be evicted at a time, and no client fails', async (t) => {
    const failures = await loaded(t, async () => {
      const [evicted] = await cairn.pods('node')
      // The finalizer keeps its successor from starting, however slow this test is.
      const finalizers = (list: string[]) =>
        cairn.kubectl(
          'patch',
          'pod/cairn-node-0',
          '--type=merge',
          '-p',
          JSON.stringify({ metadata: { finalizers: list } }),
        )
      await finalizers(['cairn.example/test'])
      await patiently(() => cairn.evict('cairn-node-0'))
      await assert.rejects(cairn.evict('cairn-node-1'), /disruption budget/)
      await finalizers([])
      await isReplaced('node', (pod) => pod.metadata.uid !== evicted?.metadata.uid)
    })
    assert.deepEqual(failures, [])
    await nodesAreOnline(['cairn-node-0', 'cairn-node-1'])
  })

  step('takes uploads again after the active primary was killed, and has lost none', async (t) => {
    await loaded(t, async (uploaded) => {
      await until(async () => uploaded.length > 2, PATIENCE_MS)
      const active = await patiently(activePrimary)
      const [{ containerID = '', restartCount = 0 } = {}] = active.status.containerStatuses ?? []
      await cairn.ctr(active.spec.nodeName, 'tasks', 'kill', '--all', '-s', 'KILL', containerID.replace(/^.*\//, ''))
      const isKilled = ({ metadata, status }: Pod) =>
        metadata.uid === active.metadata.uid && status.containerStatuses?.[0]?.restartCount === restartCount
      await isReplaced('primary', (pod) => !isKilled(pod))
      const count = uploaded.length
      await until(async () => uploaded.length > count + 2, PATIENCE_MS)
    })
    await hasEveryUpload(cairn.primary)
  })

  step('scales further workers, which read what is inside a file, and then scales them away', async () => {
    await scaleWorkersTo(2)
    const body = tgz([{ name: 'package.json', content: JSON.stringify({ name: 'inside', version: '1.0.0' }) }])
    const headers = { authorization: admin, connection: 'close' }
    const reply = await fetch(`http://${cairn.primary}/repository/files/bundle.tgz`, { method: 'PUT', headers, body })
    assert.equal(reply.status, 201, await reply.text())
    const uses = async () => whoUsesShape.parse(await call('GET', '/api/v1/who-uses?q=inside'))
    await until(async () => (await uses()).containing_packages.length === 1, PATIENCE_MS)
    const workers = await cairn.pods('worker')
    assert.deepEqual(
      workers.map(({ status }) => status.containerStatuses?.[0]?.restartCount),
      [0, 0],
    )
    await scaleWorkersTo(0)
    assert.equal(await metric('cairn_workers_lost_total'), 0)
  })

  step('restores a backup into an empty namespace, database and bucket', async () => {
    const { name } = (await patiently(activePrimary)).metadata
    const inPod = (...args: string[]) =>
      cairn.kubectl('exec', name, '--', 'env', `CAIRN_TOKEN=${admin.replace('Bearer ', '')}`, 'cairn', ...args)
    const { key } = JSON.parse(await inPod('recovery', 'create', '--json')) as { key: string }
    await writeFile(join(home, 'recovery.key'), key)
    // The first daily backup may be running.
    await patiently(() => inPod('backup', 'create'))
    await cairn.helm('uninstall', 'cairn')

    cairn = new Namespace('second', home)
    await cairn.create('privileged', await newSecret())
    const mirror = { enabled: true, configure: 'containerd', registries: ['images.example', 'registry.example'] }
    await cairn.deploy({ ...values(NEXT_IMAGE), nodes: { replicas: 0 }, maintenance: true })
    await cairn.rolledOut('deployment/cairn-maintenance')
    const restore = 'cairn backup restore --recovery-key-file /dev/stdin'
    const variables = { KUBECONFIG: process.env.KUBECONFIG ?? '' }
    const command = `kubectl -n second exec -i deployment/cairn-maintenance -- ${restore} < recovery.key`
    // On a very busy machine, a connection to the database may time out. An interrupted restore can be repeated.
    await patiently(() => succeeds(program('sh'), ['-c', command], { cwd: home, home, variables }))
    await cairn.deploy({ ...values(NEXT_IMAGE), mirror })
    await cairn.rolledOut(PRIMARIES, 'daemonset/cairn-node', 'daemonset/cairn-mirror')
    await hasEveryUpload(cairn.nodes)
    admin = await patiently(() => signIn(`http://${cairn.primary}`))
  })

  step('mirrors a registry for the containerd of each machine, so that an image enters the cluster once', async () => {
    const layout = join(home, 'outside')
    const digest = await writeLayout(layout, await runnableLayer(), [ARCHITECTURE])
    const blob = (name: string) => readFile(join(layout, 'blobs', ...name.split(':')))
    const manifest = JSON.parse(String(await blob(digest))) as Record<'config', Named> & { layers: [Named] }
    for (const part of [manifest.config, ...manifest.layers]) upstream.blob(await blob(part.digest))
    upstream.manifest('team/tool', manifest, '1')
    const remote = { format: 'oci', repo_type: 'remote', is_public: true, upstream_url: fromPods(upstream.url) }
    await call('POST', '/api/v1/repositories', { ...remote, key: 'images.example', mirror_of: ['images.example'] })
    await nodesAreOnline(MACHINES)
    await nodesHaveCaughtUp()

    await Promise.all(MACHINES.map((machine) => runPod(machine, 'images.example/team/tool:1')))
    const layer = `/v2/team/tool/blobs/${manifest.layers[0].digest}`
    assert.equal(upstream.asked.filter(({ method, path }) => method === 'GET' && path === layer).length, 1)
  })

  step(
    "runs Cairn's own images through the mirror, under the names of its Services and under its public name",
    async () => {
      const hosts = ['cairn-node.second.svc:8080', cairn.primary, 'registry.example']
      await Promise.all(hosts.map((host, index) => runPod('machine-2', `${host}/${IMAGE}`, `own-${index}`)))
    },
  )

  step('gives a configuration with which the library of CRI-O pulls through the node', async () => {
    const configuration = join(home, 'registries.conf')
    await writeFile(
      configuration,
      await cairn.kubectl('get', 'configmap/cairn-mirror', '-ojsonpath={.data.cairn\\.conf}'),
    )
    const skopeo = ['skopeo', '--insecure-policy', '--registries-conf', configuration, 'copy']
    for (const image of ['images.example/team/tool:1', `registry.example/${IMAGE}`]) {
      const pull = ['--net=/run/netns/machine-1', ...skopeo, `docker://${image}`, 'dir:pulled']
      await succeeds(program('nsenter'), pull, { cwd: home, home })
    }
  })

  step('takes its configuration off the machines when it is uninstalled', async () => {
    const files = MACHINES.map((machine) => join(CLUSTER, machine, 'etc', 'certs.d', 'images.example', 'hosts.toml'))
    for (const file of files) assert.ok((await readFile(file, 'utf8')).includes(MIRROR))
    await cairn.helm('uninstall', 'cairn')
    await until(async () => !files.some(existsSync), PATIENCE_MS)
  })

  function values(image: string): object {
    const settings = { CAIRN_STORAGE_ALLOW: '10.200.0.100', CAIRN_UPSTREAM_ALLOW: '10.200.0.100' }
    return {
      image,
      bucket: fromPods(s3.url(cairn.name, true)),
      backup: fromPods(s3.url('backups', true)),
      primary: {
        replicas: 2,
        url: 'https://registry.example',
        settings: { ...settings, AWS_EC2_METADATA_DISABLED: true },
      },
      ingress: { enabled: true, className: 'any', tlsSecret: 'certificate' },
    }
  }

  /** With a new, empty database. */
  async function newSecret(): Promise<Record<string, string>> {
    const server = process.env.CAIRN_TEST_DATABASE_URL ?? ''
    await query(server, `create database ${cairn.name}`)
    return {
      'database-url': fromPods(withDatabase(server, cairn.name)),
      'admin-password': ADMIN_PASSWORD,
      'join-secret': randomBytes(32).toString('hex'),
      'primaries-secret': PRIMARIES_SECRET,
      'access-key-id': process.env.AWS_ACCESS_KEY_ID ?? '',
      'secret-access-key': process.env.AWS_SECRET_ACCESS_KEY ?? '',
    }
  }

  async function call<T>(method: string, path: string, body?: unknown): Promise<T> {
    // A kept connection could belong to a pod that has ended since.
    const headers = { authorization: admin, 'content-type': 'application/json', connection: 'close' }
    const reply = await fetch(`http://${cairn.primary}${path}`, { method, headers, body: JSON.stringify(body) ?? null })
    assert.ok(reply.ok, `${method} ${path}: ${reply.status} ${await reply.clone().text()}`)
    return (await reply.json()) as T
  }

  function crane(...args: string[]): Promise<string> {
    return succeeds(CRANE, args, { cwd: home, home })
  }

  /** Returns what the clients that failed have said. */
  async function loaded(t: TestContext, during: Parameters<typeof underLoad>[1]): Promise<string[]> {
    const report = await underLoad({ hosts: [cairn.primary, cairn.nodes], home, authorization: admin }, during)
    t.diagnostic(report.summary)
    acknowledged.push(...report.uploaded)
    assert.ok(report.uploaded.length > 0, report.failures.join('\n'))
    return report.failures
  }

  async function hasEveryUpload(host: string): Promise<void> {
    for (const path of acknowledged)
      await patiently(async () => assert.equal(await (await fetch(`http://${host}${path}`)).text(), path))
  }

  async function activePrimary(): Promise<Pod> {
    for (const pod of await cairn.pods('primary')) if ((await healthOf(pod)).role === 'active') return pod
    throw new Error('no primary is active')
  }

  async function metric(name: string): Promise<number> {
    const { podIP } = (await activePrimary()).status
    const reply = await fetch(`http://${podIP}:8080/metrics`, { headers: { authorization: admin } })
    return Number(new RegExp(`^${name}\\S* (\\S+)$`, 'm').exec(await reply.text())?.[1])
  }

  async function scaleWorkersTo(replicas: number): Promise<void> {
    await cairn.deploy({ ...values(NEXT_IMAGE), workers: { replicas } })
    await patiently(async () => assert.equal(await metric('cairn_further_workers'), replicas))
  }

  /** Waits until both pods of a part are new and ready. */
  function isReplaced(part: string, isNew: (pod: Pod) => boolean): Promise<void> {
    return patiently(async () => {
      const pods = await cairn.pods(part)
      assert.equal(pods.filter((pod) => isNew(pod) && pod.status.containerStatuses?.[0]?.ready).length, 2)
    })
  }

  /** Waits until each of these nodes is listed once, online, and connected to the other. */
  function nodesAreOnline(names: string[]): Promise<void> {
    return patiently(async () => {
      const { items } = await call<{ items: Record<string, unknown>[] }>('GET', '/api/v1/edge-nodes')
      for (const wanted of names)
        assert.deepEqual(
          items.filter(({ name }) => name === wanted).map(({ status, peers }) => ({ status, peers })),
          [{ status: 'online', peers: 1 }],
        )
    })
  }

  async function nodesHaveCaughtUp(): Promise<void> {
    const { number } = await patiently(async () => healthOf(await activePrimary()))
    for (const pod of await cairn.pods('node'))
      await untilDespiteErrors(async () => (await healthOf(pod)).number >= number, PATIENCE_MS)
  }

  async function runPod(machine: string, image: string, name = machine): Promise<void> {
    const securityContext = {
      runAsUser: 1000,
      runAsNonRoot: true,
      allowPrivilegeEscalation: false,
      capabilities: { drop: ['ALL'] },
      seccompProfile: { type: 'RuntimeDefault' },
    }
    const containers = [{ name: 'app', image, command: ['/busybox', 'echo', 'it runs'], securityContext }]
    const spec = { nodeName: machine, restartPolicy: 'Never', containers }
    await cairn.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec })
    await cairn.kubectl('wait', `pod/${name}`, '--for=jsonpath={.status.phase}=Succeeded', TIMEOUT)
    assert.equal(await cairn.kubectl('logs', name), 'it runs\n')
  }
})

interface Named {
  digest: string
}

async function healthOf({ status }: Pod): Promise<{ role?: string; number: number }> {
  return (await (await fetch(`http://${status.podIP}:8080/health`)).json()) as { role?: string; number: number }
}

/** A layer that no machine has yet, with a program that needs no libraries. */
async function runnableLayer(): Promise<Buffer> {
  const executable = (header: Buffer) => void header.write('0000755', 100)
  const busybox = await readFile(program('busybox').command?.[0] ?? 'busybox')
  return tgz([
    { name: 'busybox', content: busybox, patch: executable },
    { name: 'random', content: randomBytes(1024) },
  ])
}

function patiently<Result>(attempt: () => Promise<Result>): Promise<Result> {
  return eventually(attempt, PATIENCE_MS)
}
