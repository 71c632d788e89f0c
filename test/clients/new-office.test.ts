/** The page "A new office" in a far office that reaches nothing but Squid, with laptops that log in through OpenID Connect. Needs root. */
import assert from 'node:assert/strict'
import { copyFile, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { fileURLToPath } from 'node:url'
import { CODE } from '../machines/office.js'
import { manualBlock } from '../support/manual-blocks.js'
import { publishDocument } from '../support/npm-package.js'
import { CLIENT } from '../support/openid-provider.js'
import { windowsLaptop, windowsPath, wine, withoutGoto } from '../support/windows.js'
import { CHROMIUM } from './chromium.js'
import { missing, newHome, program } from './client.js'
import { machinesMissing } from './machine.js'
import { at, type Office, Offices } from './offices.js'

const PROXY = 'http://office:outward@10.2.0.1:3128'
const BEHIND_PROXY = { HTTPS_PROXY: PROXY, NO_PROXY: 'packages.example,lisbon.example' }
const NEEDED = [CHROMIUM, ...['squid', 'gdnsd', 'dnsmasq', 'npm'].map(program)]
const skip = NEEDED.map((client) => missing(client).skip).find(Boolean) ?? machinesMissing()
const script = (path: string): string => fileURLToPath(new URL(path, import.meta.url))

const SQUID = `
  echo "office:$(openssl passwd -apr1 outward)" >/run/passwords
  cat >/run/squid.conf <<END
http_port 127.0.0.1:3129
pid_filename none
access_log none
cache_log /dev/null
pinger_enable off
auth_param basic program /usr/lib/squid/basic_ncsa_auth /run/passwords
acl known proxy_auth REQUIRED
acl https port 443
http_access deny CONNECT !https
http_access allow known
END
  daemon unshare --mount sh -c 'mount -t tmpfs none /dev/shm; exec squid -N -f /run/squid.conf'`

// Without a distance, the primary would be as near as the office's node, and chance would decide which one a laptop takes.
const LONG_LINE = `daemon node ${script('long-line.js')} 3128 3129 40`

const PROVIDER = `
  const { testProvider } = await import('${script('../support/openid-provider.js')}')
  const { url, people } = await testProvider('https://primary.example')
  for (const name of ['ann', 'zoe']) people.set(name, { preferred_username: name, groups: ['developers'] })
  fs.writeFileSync('provider', url)`

describe('a new office behind a proxy', { skip }, () => {
  const company = new Offices()
  let lisbon: Office
  let installLine: string

  const api = (path: string, options = '') =>
    company.administer(
      `curl -sS --fail-with-body --oauth2-bearer $CAIRN_TOKEN ${options} https://primary.example/${path}`,
    )
  const create = (path: string, body: object) => api(`api/v1/${path}`, `--json '${JSON.stringify(body)}'`)
  const inBrowser = (task: string) => at(lisbon.desk, `node ${script('office-browser.js')} ${PROXY} ${task}`)

  /** Runs a command, and types its code as soon as that appears. Returns the question of the console. */
  async function approved(
    name: string,
    command: (onOutput: (text: string) => void) => Promise<string>,
  ): Promise<string> {
    const { promise: shown, resolve } = Promise.withResolvers<string>()
    const running = command((text) => {
      const [code] = CODE.exec(text) ?? []
      if (code !== undefined) resolve(code)
    })
    const code = await Promise.race([shown, running.then((output) => assert.fail(`No code was shown: ${output}`))])
    const [question] = await Promise.all([inBrowser(`approve ${name} ${code}`), running])
    return question
  }

  before(async () => {
    await company.start()
    await at(company.primary, `${SQUID}\n${LONG_LINE}\ndaemon node --input-type=module -e "${PROVIDER}"`)
    await company.awaitOutput(company.primary, 'cat provider', 'http')
    const issuer = await at(company.primary, 'cat provider')
    const scopes = ['openid', 'profile', 'groups']
    const settings = { issuer, client_id: CLIENT.id, client_secret: CLIENT.secret, scopes, allow_http: true }
    await create('identity-providers', { key: 'corp', kind: 'oidc', title: 'Corp', settings })
    await create('repositories', { key: 'npm-local', format: 'npm', is_public: false })
    await company.administer('cairn group create developers --url https://primary.example')
    await company.administer(
      'cairn grant create npm-local --group developers --role reader --url https://primary.example',
    )
    await writeFile(
      join(company.primary.home, 'hello'),
      JSON.stringify(publishDocument({ name: 'hello-cairn', version: '1.0.0' })),
    )
    await api('repository/npm-local/hello-cairn', "-T hello -H 'content-type: application/json'")
    lisbon = await company.open('lisbon', PROXY)
    installLine = await inBrowser('line')
  })
  after(() => company.close())

  it('the node works through the proxy, and its doctor finds no failure', async () => {
    assert.match(await at(lisbon.desk, 'curl -s https://lisbon.example/health'), /"connection":"tunnel through proxy"/)
    assert.match(await at(lisbon.desk, 'curl -sm 5 https://primary.example/health || echo closed'), /closed/)
    await at(lisbon.node, "export $(grep ^[A-Z] /etc/cairn/node.env | tr -d \\'); cairn doctor")
  })

  it('a Linux laptop installs the small client, logs in and installs a package', async () => {
    const home = await newHome(company.dir)
    const variables = { ...BEHIND_PROXY, npm_config_prefix: join(home, '.local'), npm_config_audit: 'false' }
    const paste = (lines: string, more = {}) =>
      at(lisbon.desk, `unset -f cairn; PATH=~/.local/bin:$PATH\n${lines}`, { home, variables, ...more })
    assert.equal(await paste(installLine), 'cairn is installed.')
    // The command asks only at a terminal.
    const atTerminal = `script -qec '${manualBlock('new-office: The first install 1').trim()}' /dev/null`
    const question = await approved('ann', (onOutput) =>
      paste(atTerminal, { onOutput, answers: [['Change these files?', 'y']] }),
    )
    assert.match(question, /log in as ann\?.*\(Linux\)/s)
    await writeFile(join(home, 'package.json'), '{}')
    assert.match(await paste(manualBlock('new-office: The first install 2')), /^npm +lisbon .* ok$/m)
    assert.match(await readFile(join(home, 'package-lock.json'), 'utf8'), /"resolved": "https:..packages\.example/)
  })

  it(
    'a Windows laptop does the same with the client from the node, and loses access when it is revoked',
    missing(wine),
    async () => {
      const laptop = await windowsLaptop(company.dir, false, lisbon.desk)
      await copyFile(join(company.primary.home, 'authority.crt'), join(laptop.home, 'authority.crt'))
      const variables = {
        ...BEHIND_PROXY,
        BROWSER: 'none',
        NODE_EXTRA_CA_CERTS: windowsPath(join(laptop.home, 'authority.crt')),
        npm_config_prefix: windowsPath(join(laptop.home, 'AppData/Roaming/npm')),
      }
      const typed = async (line: string, more = {}): Promise<string> => {
        const { code, output } = await laptop.run(line.trim(), { variables, ...more })
        assert.equal(code, 0, output)
        return output
      }
      assert.match(await typed(installLine.replace('primary.example', 'lisbon.example')), /cairn is installed/)
      const shim = join(laptop.home, 'AppData/Roaming/npm/cairn.cmd')
      await writeFile(shim, withoutGoto(await readFile(shim, 'utf8')))
      // Wine has no terminal here, so this is the form for device management.
      const question = await approved('zoe', (onOutput) =>
        typed(`${manualBlock('new-office: The first install 1').trim()} --browser --yes`, { onOutput }),
      )
      assert.match(question, /log in as zoe\?.*\(Windows\)/s)
      await writeFile(join(laptop.home, 'package.json'), '{}')
      const [install = '', check = ''] = manualBlock('new-office: The first install 2').split('\n')
      await typed(install)
      assert.match(await typed(check), /^npm +lisbon .* ok\r?$/m)

      const { items } = JSON.parse(await api('api/v1/users/zoe/machines'))
      await api(`api/v1/auth/machines/${items[0].id}`, '-X DELETE')
      const token = /_authToken=(\w+)/.exec(await readFile(join(laptop.home, '.npmrc'), 'utf8'))?.[1]
      const asking = `curl -s --oauth2-bearer ${token} https://packages.example/repository/npm-local/hello-cairn`
      await company.awaitOutput(lisbon.desk, asking, 'not valid')
    },
  )
})
