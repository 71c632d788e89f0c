/** A network of namespaces with a primary, into which tests plug machines and containers. All of them run the real command. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { chmod, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { packageRoot } from '../../deploy/root.js'
import { program, succeeds } from '../clients/client.js'
import { NamespaceMachine } from '../clients/machine.js'

const CAIRN = `'${process.execPath}' '${packageRoot()}/dist/deploy/cairn.js'`
const PROFILE = `
  cairn() { ${CAIRN} "$@"; }
  start() { ${CAIRN} "$@" --data /var/cairn >>/run/log 2>&1 </dev/null & echo $! >/run/pid; }
  stop() { kill "$(cat /run/pid)"; while grep -qs '^State:.[^Z]' "/proc/$(cat /run/pid)/status"; do sleep 0.1; done; }
  curl() { command curl -gsSf "$@"; }`
export const SECRET = 'CAIRN_JOIN_SECRET=a-secret-that-the-nodes-of-this-test-share'
const FILE_BYTES = 6_000_000

/** Pastes lines into a shell of the machine, in which `start node …` and `stop` run Cairn in the background. */
export function on(machine: NamespaceMachine, lines: string, deadlineMs?: number): Promise<string> {
  return machine.paste(`${PROFILE}\n${lines}`, deadlineMs === undefined ? {} : { deadlineMs })
}

export class Lan {
  dir = ''
  /** Its machine is also the switch. */
  primary!: NamespaceMachine
  readonly #machines: NamespaceMachine[] = []
  #url = ''

  /** `url`: the port for clients, as the primary's own machine reaches it. */
  async start(network: string, options: string, url: string): Promise<void> {
    this.dir = await mkdtemp(join(tmpdir(), 'cairn-lan-'))
    this.primary = await this.#boot()
    this.#url = url
    // The embedded Postgres runs as another user.
    for (const folder of [this.dir, this.primary.home]) await chmod(folder, 0o711)
    await on(this.primary, `ip link add eth0 address 02:00:00:00:00:01 up type bridge\n${network}`)
    await on(this.primary, `${SECRET} start primary ${options}`)
    await this.until(this.primary, `curl ${url}/ready`, 'ready')
    await this.administer('cairn repo create files --format generic --public')
  }

  /** A new machine whose `eth0` is on this network, or on the bridge `docker0` of a host. `network` gives it its addresses. */
  async plugIn(network: string, host?: NamespaceMachine): Promise<NamespaceMachine> {
    const machine = await this.#boot()
    const cable = `ip link add cable${this.#machines.length} master ${host ? 'docker0' : 'eth0'} up type veth peer eth0`
    const enter = ['--target', (host ?? this.primary).pid, '--net', ...cable.split(' '), 'netns', machine.pid]
    await succeeds(program('nsenter'), enter, { cwd: this.dir, home: machine.home })
    await on(machine, `ip link set eth0 up\n${network}`)
    return machine
  }

  administer(lines: string): Promise<string> {
    return on(this.primary, `export CAIRN_URL='${this.#url}' CAIRN_TOKEN=$(cat /var/cairn/local-admin-token)\n${lines}`)
  }

  /** Publishes a file, lets the nodes at these URLs serve it, and returns how many times the primary has sent its bytes. */
  async crossings(client: NamespaceMachine, urls: string[]): Promise<number> {
    const name = randomBytes(8).toString('hex')
    const [file, path] = [join(this.dir, name), `/repository/files/${name}`]
    await writeFile(file, randomBytes(FILE_BYTES))
    await this.administer(`curl -H "Authorization: Bearer $CAIRN_TOKEN" -T ${file} "$CAIRN_URL${path}"`)
    const { number } = JSON.parse(await this.administer('curl "$CAIRN_URL/health"')) as { number: number }
    for (const url of urls) await this.until(client, `curl ${url}/health`, `"number":${number},`)
    const before = await this.#sentBytes()
    for (const url of urls) await this.until(client, `curl ${url}${path} | cmp - ${file} && echo same`, 'same')
    return Math.round(((await this.#sentBytes()) - before) / FILE_BYTES)
  }

  /** Repeats a command until it prints the text, and returns its output. Throws with the logs of all machines if it never does. */
  async until(machine: NamespaceMachine, command: string, text: string): Promise<string> {
    const loop = `until said=$({ ${command}; } 2>&1 | tee /run/said) || true; [[ $said == *'${text}'* ]]; do sleep 0.5; done; echo "$said"`
    return on(machine, loop, 150_000).catch(async (cause: unknown) => {
      const logs = await Promise.all(this.#machines.map((one) => one.paste('tail /run/said /run/log || true')))
      throw new Error(`${command} never printed ${text}\n${logs.join('\n\n')}`, { cause })
    })
  }

  /** Waits until each of the nodes at these URLs is directly connected to all others of its site. */
  async untilMet(client: NamespaceMachine, urls: string[]): Promise<void> {
    const others = urls.length - 1
    for (const url of urls)
      await this.until(client, `curl ${url}/health`, `"known":${others},"connected":${others},"relayed":0`)
  }

  async close(): Promise<void> {
    await Promise.all(this.#machines.map((machine) => machine.close()))
    await rm(this.dir, { recursive: true, force: true })
  }

  /** The bridge's own device does not count what it passes between other machines. */
  async #sentBytes(): Promise<number> {
    const [link] = JSON.parse(await on(this.primary, 'ip -s -j link show eth0')) as {
      stats64: { tx: { bytes: number } }
    }[]
    return link?.stats64.tx.bytes ?? assert.fail()
  }

  async #boot(): Promise<NamespaceMachine> {
    const machine = await NamespaceMachine.boot(this.dir)
    this.#machines.push(machine)
    await machine.paste(`printf '127.0.0.1 localhost\\n::1 localhost\\n' >/etc/hosts
      echo 0 >/proc/sys/net/ipv6/conf/default/accept_dad`)
    return machine
  }
}
