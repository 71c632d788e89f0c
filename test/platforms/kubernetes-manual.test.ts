/**
 * The manual's commands for Kubernetes, pasted on a cluster of their own, without a bucket. The tests build on each other. Volumes are
 * folders, so a claim that is enlarged is accepted but has no effect.
 */
import assert from 'node:assert/strict'
import { symlink, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { before, describe } from 'node:test'
import { packageRoot } from '../../deploy/root.js'
import { newHome, type RunOptions } from '../clients/client.js'
import { selfSigned } from '../support/certificate.js'
import { ADMIN_PASSWORD, untilDespiteErrors } from '../support/fleet.js'
import { manualBlock } from '../support/manual-blocks.js'
import { query, withDatabase } from '../support/shared-postgres.js'
import { configurationOf } from './configuration.js'
import { asAdmin, createRepositories, PAUSE_BACKUPS, request } from './engine.js'
import { CLUSTER, fromPods, HELM, Namespace, PATIENCE_MS, steps, TIMEOUT } from './kubernetes/cluster.js'
import { paste, pasteUntil } from './paste.js'

const IMAGE = 'images.example/cairn:1'
const FILE = '/repository/generic-local/kept.txt'
const headers = asAdmin(ADMIN_PASSWORD)

describe("the manual's commands for Kubernetes", { skip: CLUSTER === '' && '.ci/cluster starts the cluster' }, () => {
  let cairn: Namespace
  let shell: RunOptions
  const step = steps(() => cairn)
  const save = (name: string, text: string) => writeFile(join(shell.cwd, name), text)
  const upgrade = (...args: string[]) => cairn.helm('upgrade', 'cairn', 'deploy/kubernetes', '--reuse-values', ...args)
  const serves = (host: string, path: string) =>
    untilDespiteErrors(async () => (await request(`http://${host}${path}`, { headers })).ok, PATIENCE_MS)
  const podsOf = async (part: string) => (await cairn.pods(part)).map(({ metadata }) => metadata.uid)

  before(async () => {
    const home = await newHome(CLUSTER)
    cairn = new Namespace('default', home)
    const variables = {
      PATH: `${dirname(HELM.command?.[0] ?? '')}:${process.env.PATH}`,
      KUBECONFIG: process.env.KUBECONFIG ?? '',
      DATABASE_URL: await newDatabase('first'),
      PASSWORD: ADMIN_PASSWORD,
      IMAGE,
    }
    shell = { cwd: home, home, variables }
    await symlink(join(packageRoot(), 'deploy'), join(home, 'deploy'))
    await cairn.loadImage(IMAGE)
    await cairn.apply({
      apiVersion: 'storage.k8s.io/v1',
      kind: 'StorageClass',
      metadata: { name: 'folders', annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
      provisioner: 'kubernetes.io/no-provisioner',
      allowVolumeExpansion: true,
    })
    await paste(`kubectl get pv -o name | xargs kubectl patch -p '{"spec":{"storageClassName":"folders"}}'`, shell)
  })

  step('install a registry, with a warning about its keys', async () => {
    const output = await pasteUntil(/^[\s\S]*Forwarding from/, manualBlock('kubernetes: Kubernetes 1'), shell)
    assert.match(output, /WARNING: The claim data-cairn-primary-0 holds the registry's keys/)
    await cairn.kubectl('exec', 'cairn-primary-0', '--', 'sh', '-c', PAUSE_BACKUPS)
    await createRepositories(`http://${cairn.primary}`, ADMIN_PASSWORD, ['generic'])
    assert.equal(
      (await request(`http://${cairn.primary}${FILE}`, { method: 'PUT', body: 'kept', headers })).status,
      201,
    )
  })

  step('mount a file, and fail helm test for a faulty configuration', async () => {
    await selfSigned(join(shell.cwd, 'key.pem'), join(shell.cwd, 'ca.pem'))
    await cairn.kubectl('create', 'configmap', 'authority', '--from-file=ca.pem')
    await cairn.kubectl('create', 'secret', 'generic', 'deploy', '--from-literal=password=seven-quiet-herons-2026')
    await save('values.yaml', manualBlock('kubernetes: Files and secrets 1'))
    await save('registry.yaml', configurationOf('not a key'))
    await upgrade(
      '--values=values.yaml',
      '--set-file=configuration=registry.yaml',
      '--set=primary.settings.CAIRN_DRAIN_SECONDS=0',
    )
    await cairn.rolledOut('statefulset/cairn-primary')
    await assert.rejects(cairn.helm('test', 'cairn', TIMEOUT))
    assert.match(await cairn.kubectl('logs', 'cairn-test'), /The configuration is not applied/)
    assert.match(
      await cairn.kubectl('exec', 'cairn-primary-0', '--', 'sh', '-c', 'cat $CAIRN_UPSTREAM_CA'),
      /CERTIFICATE/,
    )
  })

  step('apply a changed configuration at an upgrade, which leaves the nodes running', async () => {
    const nodes = await podsOf('node')
    await save('registry.yaml', configurationOf('added'))
    await paste(manualBlock('kubernetes: A configuration file 1'), shell)
    await serves(cairn.primary, '/api/v1/repositories/added')
    assert.deepEqual(await podsOf('node'), nodes)
  })

  step('enlarge the volume of a running primary, which an upgrade alone refuses', async () => {
    const primaries = await podsOf('primary')
    await assert.rejects(upgrade('--set=primary.volume.gibibytes=100'), /"100Gi"[\s\S]*cairn-primary --cascade=orphan/)
    await assert.rejects(upgrade('--set=nodes.volume.gibibytes=1'), /cannot shrink/)
    await paste(manualBlock('kubernetes-volumes: Enlarging a volume 1'), shell)
    assert.equal(
      await cairn.kubectl('get', 'pvc/data-cairn-primary-0', '-ojsonpath={.spec.resources.requests.storage}'),
      '100Gi',
    )
    assert.deepEqual(await podsOf('primary'), primaries)
  })

  step("restore a backup from its volume after the primary's claim was deleted", async () => {
    const [key = ''] = (await paste(manualBlock('kubernetes-volumes: Backups 1'), shell)).split('\n')
    await save('recovery.key', key)
    await cairn.kubectl('delete', 'pvc/data-cairn-primary-0', 'pod/cairn-primary-0', TIMEOUT)
    // The new pod gets an empty volume, and fails.
    await untilDespiteErrors(async () => /backup/.test(await cairn.kubectl('logs', 'cairn-primary-0')), PATIENCE_MS)
    await paste(manualBlock('kubernetes-volumes: Restore 1'), shell)
    const stringData = { 'database-url': await newDatabase('second') }
    await cairn.kubectl('patch', 'secret/cairn', '--patch', JSON.stringify({ stringData }))
    await paste(manualBlock('kubernetes-volumes: Restore 2'), shell)
    for (const host of [cairn.primary, cairn.nodes]) await serves(host, FILE)
  })
})

async function newDatabase(name: string): Promise<string> {
  const server = process.env.CAIRN_TEST_DATABASE_URL ?? ''
  await query(server, `create database ${name}`)
  return fromPods(withDatabase(server, name))
}
