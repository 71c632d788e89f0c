/** nginx on the primary's host, with the configuration of deploy/proxy, so that nodes can be sent through tunnels. */
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { packageRoot } from '../../deploy/root.js'
import { runs } from '../projects/project.js'
import type { NetworkHost } from '../rig/network.js'
import type { Rig } from '../rig/rig.js'
import { serve } from '../rig/served.js'

const CERTIFICATE =
  'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=balancer -keyout registry.key -out registry.crt'

/** Returns the variables with which a node takes no other way. */
export async function startBalancer(rig: Rig, { address, side, prefix }: NetworkHost): Promise<NodeJS.ProcessEnv> {
  const dir = await rig.directory()
  await runs('openssl', [...CERTIFICATE.split(' '), '-addext', `subjectAltName=IP:${address}`], { cwd: dir })
  const published = await readFile(join(packageRoot(), 'deploy', 'proxy', 'nginx.conf'), 'utf8')
  const folders = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    (kind) => `${kind}_temp_path ${dir}/${kind};`,
  )
  const file = join(dir, 'nginx.conf')
  await writeFile(
    file,
    `user root; daemon off; pid ${dir}/pid; events {}
    http { access_log off; ${folders.join(' ')} server { listen 80; return 200; }\n${published.replaceAll('/etc/ssl', dir)} }`,
  )
  const [command = '', ...args] = [...prefix, 'nginx', '-e', 'stderr', '-c', file]
  await serve(rig, { command, args, ready: `http://${side}/`, deadlineMs: 10_000 })
  return {
    CAIRN_CONNECTION: 'tunnel',
    CAIRN_TUNNEL_URL: `https://${address}`,
    NODE_EXTRA_CA_CERTS: join(dir, 'registry.crt'),
  }
}
