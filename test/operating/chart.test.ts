/** The Helm chart as far as no cluster is needed: test/platforms/kubernetes.test.ts installs it. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { parseAllDocuments } from 'yaml'
import { FILE_VARIABLES } from '../../deploy/config/secret-files.js'
import { KEYS, variableOf } from '../../deploy/config/table.js'
import { packageRoot } from '../../deploy/root.js'
import { built, fails, missing, succeeds } from '../clients/client.js'

const CHART = join(packageRoot(), 'deploy', 'kubernetes')
const EVERYTHING = [
  'bucket=s3://files/cairn,backup=s3://backups/cairn,primary.replicas=3,workers.replicas=2',
  'primary.url=https://registry.example:8443,ingress.enabled=true,gateways[0].name=public',
  'mirror.enabled=true,mirror.configure=k3s,maintenance=true,configuration=repositories: []',
  'primary.settings.CAIRN_MAX_UPLOAD_BYTES=100000000000,primary.settings.CAIRN_BREAK_GLASS=$(HOME)',
  'primary.settings.CAIRN_FLEET_URL=fleet.example,primary.pod.securityContext.runAsUser=2000',
].join(',')

let home: string
before(async () => {
  home = await mkdtemp(join(tmpdir(), 'cairn-chart-'))
})
after(() => rm(home, { recursive: true, force: true }))

for (const helm of [built('helm'), built('helm-4')])
  describe(`the chart with ${helm.name}`, missing(helm), () => {
    const template = (values: string) => ['template', 'cairn', CHART, '--set', values]

    it('passes helm lint with its defaults, and with everything switched on', async () => {
      for (const values of [[], ['--set', EVERYTHING]])
        await succeeds(helm, ['lint', '--strict', CHART, ...values], { cwd: home, home })
    })

    it('leaves container runtimes no other registry only if the mirror is strict', async () => {
      const render = async (more: string) => {
        const values = `mirror.enabled=true,mirror.registries={images.example}${more}`
        const text = await succeeds(helm, template(values), { cwd: home, home })
        const { data } = parseAllDocuments(text)
          .map((document) => document.toJS())
          .find((one) => one?.kind === 'ConfigMap' && one.metadata.name === 'cairn-mirror')
        return [
          /^server = "http:\/\/127\.0\.0\.1:8081"\n\[host/m.test(data['hosts.toml']),
          /^prefix = "images.example"\nlocation = "127\.0\.0\.1:8081\/images.example"$/m.test(data['cairn.conf']),
          !data['cairn.conf'].includes('mirror = '),
          text.includes('CAIRN_STRICT_MIRROR'),
        ]
      }
      assert.deepEqual(await render(''), [false, false, false, false])
      assert.deepEqual(await render(',mirror.strict=true'), [true, true, true, true])
    })

    it('runs further workers with the settings of the primaries, and only with a bucket', async () => {
      const values =
        'workers.replicas=3,primary.settings.CAIRN_STORAGE_ALLOW=10.0.0.0/8,workers.pod.priorityClassName=low'
      const text = await succeeds(helm, template(`bucket=s3://files/cairn,${values}`), { cwd: home, home })
      const { replicas, template: pod } = parseAllDocuments(text)
        .map((document) => document.toJS())
        .find((one) => one?.kind === 'Deployment' && one.metadata.name === 'cairn-worker').spec
      const [{ args, env, livenessProbe }] = pod.spec.containers
      assert.deepEqual([replicas, args, livenessProbe, pod.spec.priorityClassName], [3, ['worker'], undefined, 'low'])
      assert.ok(JSON.stringify(env).includes('{"name":"CAIRN_STORAGE_ALLOW","value":"10.0.0.0/8"}'))
      assert.deepEqual(pod.spec.volumes[0].secret.items, [{ key: 'database-url', path: 'database-url' }])
      assert.equal(text.match(/priorityClassName/g)?.length, 1, 'the primaries keep their own pods')
      assert.match(
        await fails(helm, template(values), { cwd: home, home }),
        /Further workers read the files from a bucket/,
      )
    })

    it('passes on values unchanged, and names only settings that exist', async () => {
      const text = await succeeds(helm, template(EVERYTHING), { cwd: home, home })
      const objects = parseAllDocuments(text).map((document) => document.toJS())
      const find = (kind: string, name: string) =>
        objects.find((one) => one?.kind === kind && one.metadata.name === `cairn-${name}`)
      const { containers, securityContext } = find('StatefulSet', 'primary').spec.template.spec
      const valuesOf = (wanted: string) =>
        (containers[0].env as { name: string; value: string }[]).flatMap(({ name, value }) =>
          name === wanted ? [value] : [],
        )
      assert.deepEqual(valuesOf('CAIRN_MAX_UPLOAD_BYTES'), ['100000000000'])
      assert.deepEqual(valuesOf('CAIRN_BREAK_GLASS'), ['$$(HOME)'])
      assert.deepEqual(valuesOf('CAIRN_FLEET_URL'), ['fleet.example'])
      assert.deepEqual([securityContext.runAsUser, securityContext.runAsNonRoot], [2000, true])
      assert.deepEqual(find('HTTPRoute', 'primary').spec.hostnames, ['registry.example'])
      assert.equal(find('Ingress', 'primary').spec.rules[0].host, 'registry.example')
      const { volumes } = find('DaemonSet', 'node').spec.template.spec
      assert.deepEqual(volumes[0].secret.items, [{ key: 'join-secret', path: 'join-secret' }])

      const known = [...KEYS.map(variableOf), ...FILE_VARIABLES]
      assert.deepEqual(
        text.match(/CAIRN_\w+/g)?.filter((name) => !known.includes(name)),
        [],
      )
    })

    /** Returns a function that finds an object of the release. */
    const rendered = async (...values: string[]) => {
      const text = await succeeds(helm, template(values.join(',')), { cwd: home, home })
      const objects = parseAllDocuments(text).map((document) => document.toJS())
      return (kind: string, name: string) =>
        objects.find((one) => one?.kind === kind && one.metadata.name === `cairn-${name}`)
    }

    it('adds labels and annotations, but none to the fields that an installed StatefulSet cannot change', async () => {
      const find = await rendered(
        'backup=volume,commonLabels.team=build,primary.podLabels.tier=1,primary.podAnnotations.port=8080',
        'primary.podLabels.app\\.kubernetes\\.io/name=other,nodes.serviceAnnotations.internal=true,nodes.serviceLabels.scraped=yes',
      )
      const { template: pod, replicas: _, ...fixed } = find('StatefulSet', 'primary').spec
      const matchLabels = {
        'app.kubernetes.io/name': 'cairn',
        'app.kubernetes.io/instance': 'cairn',
        'app.kubernetes.io/component': 'primary',
      }
      assert.deepEqual(fixed, {
        serviceName: 'cairn-primary',
        podManagementPolicy: 'Parallel',
        selector: { matchLabels },
        volumeClaimTemplates: [
          {
            metadata: { name: 'data' },
            spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '20Gi' } } },
          },
        ],
      })
      assert.deepEqual(pod.metadata, {
        labels: { ...matchLabels, team: 'build', tier: '1' },
        annotations: { port: '8080' },
      })
      const { labels, annotations } = find('Service', 'node').metadata
      assert.deepEqual([labels.team, labels.scraped, annotations], ['build', 'yes', { internal: 'true' }])
      assert.equal(find('PersistentVolumeClaim', 'backups').metadata.annotations['helm.sh/resource-policy'], 'keep')
    })

    it('keeps its own volumes beside those of `pod.volumes`, unless they have the same name', async () => {
      const find = await rendered(
        'primary.pod.volumes[0].name=mine,backup=volume,backupVolume.existingClaim=shared',
        'nodes.pod.volumes[0].name=secrets,nodes.pod.volumes[0].csi.driver=vault',
      )
      const [secrets, backups, mine] = find('StatefulSet', 'primary').spec.template.spec.volumes
      assert.deepEqual(
        [secrets.name, backups.persistentVolumeClaim.claimName, mine.name],
        ['secrets', 'shared', 'mine'],
      )
      assert.equal(find('PersistentVolumeClaim', 'backups'), undefined)
      assert.deepEqual(find('StatefulSet', 'node').spec.template.spec.volumes, [
        { name: 'secrets', csi: { driver: 'vault' } },
      ])
    })

    it('probes and tests a part that has a certificate over https', async () => {
      const find = await rendered('primary.settings.CAIRN_TLS_CERT=/tls/tls.crt')
      const schemeOf = (part: string) =>
        find('StatefulSet', part).spec.template.spec.containers[0].readinessProbe.httpGet.scheme
      assert.deepEqual([schemeOf('primary'), schemeOf('node')], ['HTTPS', 'HTTP'])
      assert.deepEqual(find('Pod', 'test').spec.containers[0].command.slice(-2), [
        'https://cairn-primary:8080',
        'http://cairn-node:8080',
      ])
    })

    for (const [values, sentence] of [
      ['primary.replicas=2', /set `bucket`/],
      ['primary.volume.persistent=false', /set `bucket`/],
      ['primary.replicas=0', /replicas/],
      ['primary.replica=2', /replica/],
      ['bucket=my-bucket', /bucket/],
      ['backup=/backups', /backup/],
      ['backup=volume,bucket=s3://files/cairn,primary.replicas=2', /ReadWriteMany/],
      ['nodes.extraVolumes[0].name=secrets', /already has a volume called secrets/],
      ['mirror.enabled=true,nodes.settings.CAIRN_TLS_CERT=/tls/tls.crt', /without TLS/],
      ['nodes.kind=Deployment', /kind/],
      ['ingress.enabled=true', /needs a host/],
      ['mirror.enabled=true,mirror.configure=cri-o', /name them in `mirror.registries`/],
      ['mirror.registries={../etc}', /registries/],
    ] as const)
      it(`refuses ${values}`, async () => {
        assert.match(await fails(helm, template(values), { cwd: home, home }), sentence)
      })
  })
