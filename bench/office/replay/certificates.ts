/** A certificate for the replayed upstreams, and its authority, which only the bench's own clients and servers are told to trust. */
import { join } from 'node:path'
import { runs } from '../../projects/project.js'
import { filledOnce } from '../../rig/inputs.js'
import { UPSTREAM_ADDRESS } from '../network.js'

/** Paths of PEM files. */
export interface ReplayCertificates {
  authority: string
  cert: string
  key: string
}

const NEW = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650'
const COMMANDS = [
  `${NEW} -subj /CN=bench -addext keyUsage=keyCertSign -keyout authority.key -out authority.pem`,
  `${NEW} -subj /CN=upstreams -CA authority.pem -CAkey authority.key -keyout key.pem -out cert.pem ` +
    `-addext basicConstraints=CA:FALSE -addext subjectAltName=IP:${UPSTREAM_ADDRESS}`,
]

export async function replayCertificates(inputs: string): Promise<ReplayCertificates> {
  const folder = await filledOnce(join(inputs, 'certificates'), async (cwd) => {
    for (const command of COMMANDS) await runs('openssl', command.split(' '), { cwd })
  })
  return { authority: join(folder, 'authority.pem'), cert: join(folder, 'cert.pem'), key: join(folder, 'key.pem') }
}
