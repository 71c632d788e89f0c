/**
 * A company with a primary and two offices, which are set up by pasting the manual. Shell functions stand in for sudo, apt and systemd;
 * test/platforms/debian.test.ts has the real ones.
 */
import { chmod, copyFile, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { packageRoot } from '../../deploy/root.js'
import { manualBlock } from '../support/manual-blocks.js'
import { program, type RunOptions, succeeds } from './client.js'
import { NamespaceMachine } from './machine.js'

export interface Office {
  name: OfficeName
  node: NamespaceMachine
  /** The office's DNS resolver, on which its developers work, too. */
  desk: NamespaceMachine
}

type OfficeName = keyof typeof NETWORKS

const NETWORKS = { hamburg: '10.1.0', lisbon: '10.2.0' }
const HOSTS = '127.0.0.1 localhost\n10.0.0.1 primary.example\n10.1.0.10 hamburg.example\n10.2.0.10 lisbon.example'
const CAIRN = `'${process.execPath}' '${packageRoot()}/dist/deploy/cairn.js'`
const PACKAGING = join(packageRoot(), 'deploy/packaging/system')
const PROFILE = `
  [ ! -e /etc/profile.d/cairn.sh ] || . /etc/profile.d/cairn.sh
  cairn() { ${CAIRN} "$@"; }
  sudo() { "$@"; }
  apt() { [[ $* != *.deb* ]] || { install -Dt /etc/cairn '${PACKAGING}/node.env'; sh '${PACKAGING}/after-install'; }; }
  daemon() { "$@" >>/run/log 2>&1 </dev/null & echo $! >/run/pid; }
  systemctl() {
    case $* in
      restart*cairn-node) kill -KILL $(cat /run/pid) || true; systemctl start $2 ;;
      *cairn-node) daemon env $(grep ^[A-Z] /etc/cairn/node.env | tr -d \\') ${CAIRN} node ;;
      *gdnsd) daemon gdnsd start ;;
      *dnsmasq) dnsmasq --no-resolv --conf-file=/etc/dnsmasq.d/cairn.conf ;;
    esac
  }`

/** Pastes lines into a login shell of the machine. */
export function at(machine: NamespaceMachine, lines: string, options?: Partial<RunOptions>): Promise<string> {
  return machine.paste(`${PROFILE}\n${lines}`, options)
}

export class Offices {
  dir = ''
  /** The primary's machine is also the certificate authority, and the router between the offices. */
  primary!: NamespaceMachine
  readonly #machines: NamespaceMachine[] = []

  async start(): Promise<void> {
    this.dir = await mkdtemp(join(tmpdir(), 'cairn-offices-'))
    this.primary = await this.#boot()
    // The embedded Postgres runs as another user.
    for (const folder of [this.dir, this.primary.home]) await chmod(folder, 0o711)
    await at(this.primary, 'ip address add 10.0.0.1 dev lo; echo 1 >/proc/sys/net/ipv4/ip_forward')
    await at(this.primary, manualBlock('certificates: If you have no authority 1'))
    await this.#install('primary', this.primary)
    await at(
      this.primary,
      `daemon ${CAIRN} primary --data /var/primary --host 0.0.0.0 --port 443 --fleet-url primary.example \
        --public-urls https://primary.example --tls-cert /etc/cairn/certificate.pem --tls-key /etc/cairn/key.pem \
        --upstream-allow 127.0.0.1`,
    )
    await this.awaitReady('primary')
  }

  /** Follows the page "A new office" as far as the developer's part. `proxy`: the office reaches nothing else outside. */
  async open(name: OfficeName, proxy?: string): Promise<Office> {
    await at(this.primary, `ip link add ${name} up type bridge; ip address add ${NETWORKS[name]}.1/24 dev ${name}`)
    const [node, desk] = [await this.#plugIn(name, 10), await this.#plugIn(name, 20)]
    if (proxy) for (const machine of [node, desk]) await at(machine, 'ip route delete 10.0.0.0/8')
    await this.#install(name, node)
    const token = await this.administer(adapted(manualBlock('new-office: Start the node 1'), name))
    await at(node, adapted(manualBlock('new-office: Start the node 2'), name).replace('TOKEN', token))
    for (const machine of proxy ? [node, desk] : [desk]) {
      await copy('authority.crt', this.primary, machine)
      await at(machine, manualBlock('certificates: Trust 1'))
    }
    if (proxy) await at(node, manualBlock('new-office: Start the node 3').replace(/http:.*3128/, proxy))
    await this.awaitReady(name)
    // An office that reaches no other has an ordinary record.
    if (proxy)
      return at(desk, `echo ${NETWORKS[name]}.10 packages.example >>/etc/hosts`).then(() => ({ name, node, desk }))
    // Hamburg's node never fails in the tests, and a busy machine must not make it look as if it had.
    await at(desk, "mkdir -p /etc/dnsmasq.d /var/lib/gdnsd; echo '10.1.0.10/ready => UP' >/var/lib/gdnsd/admin_state")
    const dns = manualBlock('one-name: Set up an office 1')
    await at(desk, name === 'lisbon' ? dns : dns.replace('[lisbon, hamburg]', '[hamburg, lisbon]'))
    await at(desk, manualBlock('one-name: Set up an office 2'))
    return { name, node, desk }
  }

  /** Signs the machine's request, and installs the certificate there. */
  async certify(name: string, machine: NamespaceMachine): Promise<void> {
    await copy(`${name}.csr`, machine, this.primary)
    await at(this.primary, adapted(manualBlock('certificates: Issue 2'), name))
    await copy(`${name}.crt`, this.primary, machine)
    await at(machine, adapted(manualBlock('certificates: Issue 3'), name))
  }

  /** Pastes lines on the primary's machine, with an administrator's token in CAIRN_TOKEN. */
  administer(lines: string): Promise<string> {
    const variables = { NODE_EXTRA_CA_CERTS: 'authority.crt', CURL_CA_BUNDLE: 'authority.crt' }
    return at(this.primary, `export CAIRN_TOKEN=$(cat /var/primary/local-admin-token)\n${lines}`, { variables })
  }

  async awaitReady(name: string): Promise<void> {
    await this.awaitOutput(this.primary, `curl -sf --cacert authority.crt https://${name}.example/ready`, 'ready')
  }

  /** Waits until the shared name leads the office to the node with this name. */
  async awaitNode({ desk }: Office, name: OfficeName): Promise<void> {
    await this.awaitOutput(desk, 'getent ahostsv4 packages.example', `${NETWORKS[name]}.10`)
    await this.awaitOutput(desk, manualBlock('one-name: Set up an office 3'), `"node":"${name}"`)
  }

  /** Repeats a command until it prints the text. Throws with the logs of all machines if it never does. */
  async awaitOutput(machine: NamespaceMachine, command: string, text: string): Promise<void> {
    // A loop on the machine costs far less than entering it for each attempt.
    const loop = `until [[ $(${command}) == *'${text}'* ]]; do sleep 0.5; done`
    await at(machine, loop, { deadlineMs: 180_000 }).catch(async (cause: unknown) => {
      const logs = await Promise.all(this.#machines.map((one) => one.paste('tail /run/log || true')))
      throw new Error(`${command} never printed ${text}\n${logs.join('\n\n')}`, { cause })
    })
  }

  async close(): Promise<void> {
    await Promise.all(this.#machines.map((machine) => machine.close()))
    await rm(this.dir, { recursive: true, force: true })
  }

  async #install(name: string, machine: NamespaceMachine): Promise<void> {
    await at(machine, manualBlock('new-office: Install the program 1'))
    await at(machine, adapted(manualBlock('certificates: Issue 1'), name))
    await this.certify(name, machine)
  }

  async #boot(): Promise<NamespaceMachine> {
    const machine = await NamespaceMachine.boot(this.dir)
    this.#machines.push(machine)
    await machine.paste(`echo '${HOSTS}' >/etc/hosts`)
    return machine
  }

  async #plugIn(office: OfficeName, host: number): Promise<NamespaceMachine> {
    const machine = await this.#boot()
    const cable = `ip link add ${office}${host} master ${office} up type veth peer eth0 netns ${machine.pid}`
    const where = { cwd: this.dir, home: machine.home }
    await succeeds(program('nsenter'), ['--target', this.primary.pid, '--net', ...cable.split(' ')], where)
    const network = NETWORKS[office]
    await machine.paste(`ip link set eth0 up; ip address add ${network}.${host}/24 dev eth0`)
    await machine.paste(`ip route add 10.0.0.0/8 via ${network}.1`)
    return machine
  }
}

/** The manual is written for Lisbon. */
function adapted(lines: string, name: string): string {
  return lines.replaceAll('lisbon', name)
}

function copy(file: string, from: NamespaceMachine, to: NamespaceMachine): Promise<void> {
  return copyFile(join(from.home, file), join(to.home, file))
}
