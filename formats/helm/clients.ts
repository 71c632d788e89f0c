/** Helm keeps its list of repositories, and its log-ins to OCI registries, in files of their own. */
import { shell } from '../../protocol/format/client-guide.js'
import type {
  ClientFile,
  ClientRepository,
  ClientSetting,
  PackageClient,
} from '../../protocol/format/package-client.js'
import { command } from '../../protocol/runtime/shell-command.js'

const ANY_CHART = { name: 'your-chart', version: '' }
/** Helm reads JSON as YAML. */
const REPOSITORIES: ClientFile = {
  syntax: 'json',
  temporary: { name: 'helm-repositories.yaml', variable: 'HELM_REPOSITORY_CONFIG' },
}
const REGISTRIES: ClientFile = {
  syntax: 'json',
  temporary: { name: 'helm-registries.json', variable: 'HELM_REGISTRY_CONFIG' },
}

export function packageClients(repository: ClientRepository): PackageClient[] {
  const { base, key, host, user, token, isHttp, sendsToken, folder, package: asked = ANY_CHART } = repository
  const plain = isHttp ? ' --plain-http' : ''
  const credentials = ` --username ${user} --password ${token}`
  const reading = sendsToken ? credentials : ''
  const charts = `oci://${host}/${key}`
  const { name, version } = asked
  const exact = version && command` --version ${version}`
  const registry: (ClientSetting | false)[] = [
    !sendsToken && { file: REGISTRIES, key: 'auths', value: {} },
    {
      file: REGISTRIES,
      key: ['auths', host],
      value: { auth: Buffer.from(`${user}:${token}`).toString('base64') },
      command: `helm registry login ${host}${plain}${credentials}`,
      isCredential: true,
    },
  ]
  const publish = shell(`helm push your-chart-1.0.0.tgz ${charts}${plain}`)
  return [
    {
      name: 'helm',
      settings: [
        { variable: 'HELM_REPOSITORY_CACHE', value: `${folder}/helm-repositories` },
        { file: REPOSITORIES, key: 'apiVersion', value: 'v1' },
        {
          file: REPOSITORIES,
          key: 'repositories',
          value: [{ name: key, url: base, ...(sendsToken && { username: user, password: token }) }],
          command: `helm repo add ${key} ${base}${reading}`,
        },
        ...registry,
      ],
      install: shell(`helm repo update ${key}`, command`helm install your-release ${`${key}/${name}`}` + exact),
      publish,
      installOnce: shell(command`helm install ${name} ${name}` + exact + command` --repo ${base}` + reading),
    },
    {
      name: 'helm with oci://',
      settings: registry,
      install: shell(command`helm install your-release ${`${charts}/${name}`}` + exact + plain),
      publish,
    },
    {
      name: 'curl',
      publish: shell(`curl -f -u ${user}:${token} --data-binary @your-chart-1.0.0.tgz ${base}/api/charts`),
    },
  ]
}
