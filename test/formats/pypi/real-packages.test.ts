/** uv locks real projects with odd names, versions and files, and pip installs the wheels among them. Nothing is built. */
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { parseToml, tableAt, tablesAt, textAt } from '../../../formats/text/toml.js'
import { program } from '../../clients/client.js'
import { compare } from '../comparing/compare.js'
import type { ComparedMachine, ComparedStep } from '../comparing/comparison.js'
import { certificateVariables, publicUpstream, words } from '../comparing/public-upstream.js'
import { installer, PIP, UV, withoutFolders, writeProject } from './installer-commands.js'

/** pip would run code to download a source archive, so curl downloads these from the addresses in uv's lock file. */
const LOCKED = {
  'ancient source archives': `
    docopt==0.6.2 sgmllib3k==1.0.0 pycrypto==2.6.1 crcmod==1.7 uuid==1.30 python3-xlib==0.15 wikipedia==1.4.0 clamd==1.0.2 hammock==0.2.4
    proxy-tools==0.1.0 phpserialize==1.3 names==0.3.0 clipboard==0.0.4 logging==0.4.9.6 simplegeneric==0.8.1 pytest-cache==1.0
    untokenize==0.1.1 distance==0.1.3 bz2file==0.98 flask-basicauth==0.2.0 docx==0.2.4 ordereddict==1.1 pathtools==0.1.2 twofish==0.3.0
    times==0.7 pylint-celery==0.3 uptime==3.0.1 statistics==1.0.3.5 pydotplus==2.0.2 flask-principal==0.4.0 xmlrunner==1.7.7 pbkdf2==1.3
    slugify==0.0.1 pytest-pep8==1.0.6 hurry-filesize==0.9 args==0.1.0 compoundfiles==0.3 cookies==2.2.1 packbits==0.6 progressbar33==2.4
    pyhs2==0.6.0 webapp2==2.5.2 commonregex==1.5.3 standardjson==0.3.1 backports-shutil-get-terminal-size==1.0.0`,
  'versions in other spellings, or with one number': `
    functools32==3.2.3-2 python-librsync==0.1-5 mulpyplexer==0.09 euclid3==0.01 ua-parser-builtins==202610 diff-match-patch==20241021
    sgqlc==18 pypiwin32==223 systemd-python==235 blendmodes==2025 pycaw==20260927 fspath==20230629 tlds==2026093003 aridity==102
    dnstwist==20250130 socks==0 trove-classifiers==2026.9.21.13`,
  epochs: `
    antlerinator==1!3.0.1 cfn-review-bot==1!20240507.22909 cg-flake8-reporter==1!1.0.3 dap-types==20250315!1.70.post1 pspman==1!1.5.1
    foursquare==1!2020.1.30 isodatetime==1!2.0.0 javascript==1!1.2.6 metomi-isodatetime==1!3.2.0 psprint==1!1.3.4 pycloudlib==1!11.1.10
    grafana-foundation-sdk==1769699998!10.1.0 winrt-windows-devices-radios==4!10.0.28000.2705`,
  'names that look like routes, or are very short': `
    pypi==2.1 files==1.1.1 integrity==0.9.0 legacy==0.1.7 packages==0.1.1 q==2.7 py==1.11.0 id==1.6.1 sh==2.4.0 h2==4.4.1 rq==2.12.0
    rx==3.2.0 fs==2.4.16 yq==4.4.5 od==2.0.2 ta==0.11.0 tk==0.1.0 2to3==1.0 2captcha-python==2.1.2`,
  'wheels for many platforms': `
    markupsafe==3.0.4 pyyaml==6.0.3 cffi==2.1.1 charset-normalizer==3.5.2 multidict==7.2.1 yarl==1.25.1 propcache==0.5.4 frozenlist==1.8.0
    rpds-py==2026.9.1 greenlet==3.5.6 wrapt==2.5.2 websockets==17.4 psutil==7.2.2 regex==2026.11.15 jiter==0.19.0 watchfiles==1.3.0
    tomli==2.5.0 pydantic-core==2.50.4 crc32c==2.9.post0 lzfse==0.4.2.post1 pywin32==312 protobuf==7.36.2`,
}
const INSTALLED = {
  'post-releases and prereleases': `
    outcome==1.3.0.post0 msrestazure==0.6.4.post1 partial-json-parser==0.2.1.1.post7 parver==1.0.1.post0 pathlib2==2.3.7.post1
    donfig==0.8.1.post1 pyairtable==3.5.0.post1 hijri-converter==2.3.2.post1 pytz-deprecation-shim==0.1.0.post0
    analytics-python==1.4.post1 crcengine==0.4.0.post1 marshmallow-union==0.1.15.post1 backports-weakref==1.0.post1
    thop==0.1.1.post2209072238 azure-schemaregistry-avroserializer==1.0.0b4.post1 opentelemetry-semantic-conventions==0.66b2
    opentelemetry-util-http==0.66b2 opentelemetry-distro==0.66b1 azure-core-tracing-opentelemetry==1.0.0b13
    opentelemetry-exporter-gcp-logging==1.15.0a0 azure-ai-inference==1.0.0b9 sqlalchemy2-stubs==0.0.2a38
    microsoft-security-utilities-secret-masker==1.0.0b4`,
  'names with dots, underscores and capitals': `
    Jinja2==2.10 Flask==0.12.2 Werkzeug==0.14.1 PyJWT==1.7.1 Pygments==2.2.0 Unidecode==1.1.1 Deprecated==1.2.13 PySocks==1.7.1
    Flask_SQLAlchemy==2.5.1 Flask-Cors==3.0.10 ruamel.yaml==0.17.21 jaraco.classes==3.2.3 jaraco.functools==4.0.0 zope.event==4.5.0
    zope.deprecation==4.4.0 zc.lockfile==2.0 oslo.i18n==5.1.0 repoze.lru==0.7 backports.functools_lru_cache==1.6.4
    typing_extensions==4.7.1 et_xmlfile==2.0.0 mypy_extensions==1.0.0 WebOb==1.8.7 PasteDeploy==2.1.1 Mako==1.2.4 WTForms==2.3.3
    XlsxWriter==3.0.3 SecretStorage==3.3.3 CacheControl==0.12.11 ConfigArgParse==1.5.3 dogpile.cache==1.1.8 path.py==12.5.0`,
  'yanked releases': `
    requests==2.32.0 urllib3==2.0.0 attrs==21.1.0 click==8.2.2 wheel==0.38.0 importlib-metadata==4.7.0`,
  'old wheels, and projects with hundreds of releases or invalid ones': `
    pytz==2014.9 six==1.8.0 python-dateutil==2.4.2 setuptools==18.0 boto3==1.4.0 s3transfer==0.1.10 jmespath==0.9.0 idna==2.1
    chardet==2.3.0 certifi==2015.04.28 pyparsing==2.0.3 colorama==0.3.7 click==3.3 pyasn1==0.1.9 rsa==3.4.2 tqdm==4.8.4 decorator==4.0.10
    enum34==1.1.6 ipaddress==1.0.21 mock==2.0.0 pbr==1.10.0 funcsigs==1.0.2 joblib==0.10.0 paramiko==1.16.0 hypothesis==6.0.0
    sentry-sdk==0.10.0`,
}

const CURL = program('curl')
const variables = certificateVariables()

/** With given metadata, uv reads none from the files, and follows no dependency. */
async function lock(machine: ComparedMachine, pins: string[]): Promise<void> {
  const given = pins.map((pin) => `{ name = "${pin.split('==')[0]}" }`)
  const settings = `[tool.uv]\nbuild-constraint-dependencies = ["setuptools<0"]\ndependency-metadata = [${given}]\n`
  await writeProject(machine, pins, settings)
  await installer(machine, 'uv lock', { variables: { ...variables, UV_NO_BUILD: '0', UV_HTTP_TIMEOUT: '300' } })
  await withoutFolders(machine)
}

async function downloadLocked(machine: ComparedMachine): Promise<void> {
  const locked = tablesAt(parseToml(await readFile(join(machine.project, 'uv.lock'), 'utf8'), 'uv.lock'), 'package')
  const lines = locked
    .filter((one) => textAt(one, 'name') !== 'app')
    .map((one) => {
      const url = textAt(tablesAt(one, 'wheels')[0] ?? tableAt(one, 'sdist'), 'url') ?? assert.fail()
      return `url = "${url}"\noutput = "files/${textAt(one, 'name')}"\n`
    })
  await machine.write({ 'curl.txt': lines.join('') })
  await machine.run(CURL, ['-fsSL', '--create-dirs', '--parallel', '--parallel-max', '8', '--config', 'curl.txt'], {
    variables,
  })
}

const PIP_INSTALL = 'pip install --no-deps --only-binary :all: --no-compile --target files -r requirements.in'

const stepsOf = (groups: Record<string, string>, get: (machine: ComparedMachine) => Promise<unknown>) =>
  Object.entries(groups).map(
    ([title, text]): ComparedStep<unknown> => ({
      title,
      isOnNewMachine: true,
      run: async (machine) => {
        await lock(machine, words(text))
        await get(machine)
      },
      files: ['short.lock', 'files'],
    }),
  )

compare({
  format: 'pypi',
  title: 'uv and pip with real projects',
  clients: [PIP, UV, CURL],
  ...publicUpstream('pypi'),
  steps: [
    ...stepsOf(LOCKED, downloadLocked),
    ...stepsOf(INSTALLED, (machine) => installer(machine, PIP_INSTALL, { variables })),
  ],
})
