/**
 * A company whose primary is open on port 443 only, behind three balancers, and whose office reaches nothing but its proxy:
 *
 *     office ── gate (Squid, no forwarding) ── headquarters (balancers, and the primary on loopback)
 *
 * The balancers have as little configuration as they can start with, and cut idle connections. The office has no name server.
 */
import { chmod, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { packageRoot } from '../../deploy/root.js'
import { program, succeeds } from './client.js'
import { NamespaceMachine } from './machine.js'

export const PROXY_PASSWORD = 'e17UR$@#b&E/ü%'
/** One port of Squid passes TLS on, and the other one inspects it. */
export const [PLAIN_PROXY, INSPECTING_PROXY] = ['10.1.0.1:3128', '10.1.0.1:3129']
export const PRIMARY_URL = 'http://127.0.0.1:8080'

const CAIRN = `'${process.execPath}' '${packageRoot()}/dist/deploy/cairn.js'`
const PROFILE = `cairn() { ${CAIRN} "$@"; }; daemon() { "$@" >>/run/log 2>&1 </dev/null & }`
const HOSTS = '127.0.0.1 localhost\n10.0.0.1 nginx.example\n10.0.0.2 haproxy.example\n10.0.0.3 caddy.example'
const NEW = 'openssl req -x509 -newkey rsa:2048 -nodes -days 2'
const CERTIFICATES = `
  ${NEW} -subj /CN=public -keyout public.key -out public.crt
  ${NEW} -subj /CN=company -keyout company.key -out company.crt
  ${NEW} -subj /CN=balancers -CA public.crt -CAkey public.key -keyout site.key -out site.crt -addext basicConstraints=CA:FALSE \
    -addext subjectAltName=DNS:nginx.example,DNS:haproxy.example,DNS:caddy.example
  cat site.crt site.key >site.pem
  chmod a+r *.*`

export class Firewalls {
  dir = ''
  headquarters!: NamespaceMachine
  gate!: NamespaceMachine
  office!: NamespaceMachine
  readonly #machines: NamespaceMachine[] = []

  async start(idleSeconds: number): Promise<void> {
    this.dir = await mkdtemp(join(tmpdir(), 'cairn-firewalls-'))
    const { dir } = this
    ;[this.headquarters, this.gate, this.office] = [await this.#boot(), await this.#boot(), await this.#boot()]
    // Postgres and Squid run as other users.
    await chmod(dir, 0o755)
    for (const [name, text] of Object.entries(configurations(dir, idleSeconds))) await writeFile(join(dir, name), text)
    await this.#cable('wan', this.headquarters, ['10.0.0.1', '10.0.0.2', '10.0.0.3'], '10.0.0.9')
    await this.#cable('lan', this.office, ['10.1.0.10'], '10.1.0.1')
    await this.at(
      this.headquarters,
      `echo '${HOSTS}' >/etc/hosts; cd ${dir}; ${CERTIFICATES}
      NODE_EXTRA_CA_CERTS=public.crt daemon cairn primary --data /var/primary --fleet-url nginx.example --public-urls https://nginx.example,https://haproxy.example \
        --trusted-proxies 127.0.0.1
      daemon nginx -e stderr -c ${dir}/nginx.conf
      daemon haproxy -db -f haproxy.cfg
      daemon caddy run --adapter caddyfile --config Caddyfile`,
    )
    await this.at(
      this.gate,
      `echo '${HOSTS}' >/etc/hosts; mount -t tmpfs none /dev/shm
      echo "ann:$(openssl passwd -apr1 '${PROXY_PASSWORD}')" >${dir}/passwords
      /usr/lib/squid/security_file_certgen -c -s /run/certificates -M 4MB; install -o proxy /dev/null /run/access.log
      chown -R proxy /run/certificates
      daemon squid -N -d 1 -f ${dir}/squid.conf`,
    )
    for (const name of ['nginx', 'haproxy', 'caddy'])
      await this.awaitOutput(this.gate, `curl -s --cacert ${dir}/public.crt https://${name}.example/ready`, '"ready"')
    await this.awaitOutput(this.office, `curl -si http://${INSPECTING_PROXY}/`, 'squid')
  }

  at(machine: NamespaceMachine, lines: string, variables: Record<string, string> = {}): Promise<string> {
    return machine.paste(`${PROFILE}\n${lines}`, { variables })
  }

  /** Runs a command of the administrator at the primary. */
  administer(command: string): Promise<string> {
    return this.at(
      this.headquarters,
      `CAIRN_TOKEN_FILE=/var/primary/local-admin-token CAIRN_URL=${PRIMARY_URL} cairn ${command}`,
    )
  }

  /** Repeats a command until it prints the text. Throws with the logs of all machines if it never does. */
  async awaitOutput(machine: NamespaceMachine, command: string, text: string): Promise<void> {
    const loop = `until [[ $(${command}) == *'${text}'* ]]; do sleep 0.5; done`
    await machine.paste(loop, { deadlineMs: 120_000 }).catch(async (cause: unknown) => {
      const logs = await Promise.all(this.#machines.map((one) => one.paste('tail /run/log || true')))
      throw new Error(`${command} never printed ${text}\n${logs.join('\n\n')}`, { cause })
    })
  }

  async close(): Promise<void> {
    await Promise.all(this.#machines.map((machine) => machine.close()))
    await rm(this.dir, { recursive: true, force: true })
  }

  async #boot(): Promise<NamespaceMachine> {
    const machine = await NamespaceMachine.boot(this.dir)
    this.#machines.push(machine)
    return machine
  }

  async #cable(name: string, machine: NamespaceMachine, addresses: string[], atGate: string): Promise<void> {
    const cable = `ip link add ${name} up type veth peer eth0 netns ${machine.pid}`
    const where = { cwd: this.dir, home: machine.home }
    await succeeds(program('nsenter'), ['--target', this.gate.pid, '--net', ...cable.split(' ')], where)
    await this.gate.paste(`echo 0 >/proc/sys/net/ipv4/ip_forward; ip address add ${atGate}/24 dev ${name}`)
    await machine.paste(
      ['ip link set eth0 up', ...addresses.map((one) => `ip address add ${one}/24 dev eth0`)].join('\n'),
    )
  }
}

function configurations(dir: string, idleSeconds: number): Record<string, string> {
  const folders = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path /run/${kind};`)
  return {
    'nginx.conf': `daemon off; pid /run/nginx.pid; error_log stderr; events {}
      http {
        ${folders.join(' ')}
        log_format steps '$status $http_x_cairn_tunnel'; access_log /run/steps.log steps;
        proxy_read_timeout ${idleSeconds}s; keepalive_timeout ${idleSeconds}s; send_timeout ${idleSeconds}s;
        server {
          listen 10.0.0.1:443 ssl; ssl_certificate ${dir}/site.crt; ssl_certificate_key ${dir}/site.key;
          location / { proxy_pass ${PRIMARY_URL}; proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for; }
          location /buffered/ { proxy_pass ${PRIMARY_URL}/; proxy_ignore_headers X-Accel-Buffering; }
          location /login/ { return 302 https://login.example/; }
          location /down/ { proxy_pass http://127.0.0.1:1/; }
        }
      }`,
    'haproxy.cfg': `
      listen cairn
        mode http
        bind 10.0.0.2:443 ssl crt ${dir}/site.pem
        option forwardfor
        timeout connect 5s
        timeout client ${idleSeconds}s
        timeout server ${idleSeconds}s
        server primary 127.0.0.1:8080\n`,
    Caddyfile: `{\nadmin off\nauto_https off\n}
      https://caddy.example {
        bind 10.0.0.3
        tls ${dir}/site.crt ${dir}/site.key
        reverse_proxy 127.0.0.1:8080
      }\n`,
    'squid.conf': `
      http_port ${PLAIN_PROXY}
      http_port ${INSPECTING_PROXY} ssl-bump tls-cert=${dir}/company.crt tls-key=${dir}/company.key generate-host-certificates=on
      sslcrtd_program /usr/lib/squid/security_file_certgen -s /run/certificates -M 4MB
      sslcrtd_children 1
      tls_outgoing_options cafile=${dir}/public.crt
      acl first at_step SslBump1
      ssl_bump peek first
      ssl_bump bump all
      auth_param basic program /usr/lib/squid/basic_ncsa_auth ${dir}/passwords
      acl known proxy_auth REQUIRED
      acl https port 443
      acl company dstdomain -n nginx.example haproxy.example
      http_access deny !https
      http_access deny !known
      http_access allow company
      http_access deny all
      access_log stdio:/run/access.log
      cache_log /dev/null
      pid_filename none
      pinger_enable off
      visible_hostname gate
      read_timeout ${idleSeconds} seconds
      client_idle_pconn_timeout ${idleSeconds} seconds\n`,
  }
}
