/** npm and pnpm download and install real packages with odd names, versions and manifests. They run none of their scripts. */
import { compare } from '../comparing/compare.js'
import type { ComparedStep, ComparedUpstream } from '../comparing/comparison.js'
import { certificateVariables, publicUpstream, words } from '../comparing/public-upstream.js'
import { CLIENTS, installer, STATE_FILES, writeProject } from './installer-commands.js'

/** These are downloaded without their dependencies. */
const DOWNLOADED = {
  'capital letters': `
    JSONStream@1.3.5 Base64@1.3.0 JSV@4.0.2 objectFitPolyfill@2.3.5 JSONSelect@0.4.0 localStorage@1.0.4 URIjs@1.16.1 jxLoader@0.1.1
    SimpleQueue@0.0.1 CSSselect@0.7.0 CSSwhat@0.4.7 readabilitySAX@1.6.1 JSONPath@0.11.2 localforage-memoryStorageDriver@0.9.2
    execSync@1.0.2 D@1.0.0 forEachAsync@3.0.0 CBuffer@2.2.0 File@0.10.2 canvas-toBlob@1.0.0 JSON2@0.1.0 StringScanner@0.0.3 MD5@1.3.0
    FileList@0.10.2 removeNPMAbsolutePaths@3.0.1 JSON@1.0.0 d3-bboxCollide@1.0.4 PrettyCSS@0.3.19 Buffer@0.0.0 imageMagick@0.1.2
    diveSync@0.3.0 FileReader@0.10.2 CSV-JS@1.2.0 FormData@0.10.1 FileSaver@0.10.0 PubSub@4.0.1 jQuery.print@1.5.1`,
  'names that look like files or routes': `
    ipaddr.js@2.5.0 bn.js@5.2.5 decimal.js@10.6.0 big.js@7.0.1 sha.js@2.4.12 hpack.js@2.1.6 punycode.js@2.3.1
    @csstools/normalize.css@12.1.1 path@0.12.7 download@8.0.0 https@1.0.0 api@7.0.2 jsconfig.json@2.3.3 latest@0.2.0 package.json@2.0.1
    timezones.json@1.7.2 package-lock.json@1.0.0 undefined@0.1.0 all@0.0.0 tsconfig.json@1.0.11 null@2.0.0 search@1.0.0 config.json@0.0.4
    prototype@0.0.5 index@0.4.0 static@2.0.0 v1@1.0.0 v2@0.0.3 manifest.json@1.2.0 d@1.0.2 i@0.3.7 n@10.2.0 q@2.0.3`,
  'odd prereleases': `
    @react-aria/toolbar@3.0.0-nightly-ffb1a9d0d-260323 postman-request@2.88.1-postman.8-beta.1 @postman/tough-cookie@4.1.3-postman.1
    @mixpanel/rrweb-utils@2.0.0-alpha.18.6 infima@0.2.0-alpha.45 css-box-shadow@1.0.0-3 esprima-fb@15001.1001.0-dev-harmony-fb
    @wolfy1339/lru-cache@11.0.2-patch.1 unenv-nightly@2.0.0-20250109-100802-88ad671 @react-types/accordion@3.0.0-nightly.4135
    @duckdb/node-bindings@1.5.6-r.1 yalc@1.0.0-pre.53 @chromaui/rrweb-snapshot@2.0.0-alpha.7-noAbsolute.2
    botbuilder-stdlib@4.23.3-internal @webpack-contrib/schema-utils@1.0.0-beta.0 @depot/cli@0.0.1-cli.2.102.7
    @verdaccio/logger-7@8.0.0-next-8.1 complex-esm@2.1.1-esm1 @unovis/dagre-layout@0.8.8-3 @polka/parse@1.0.0-next.28
    font-family-papandreou@0.2.0-patch2 @tailwindcss/nesting@0.0.0-insiders.565cd3e @rtsao/csstype@2.6.5-forked.0
    @formio/text-mask-addons@3.8.0-formio.4 @tiptap/extension-font-size@3.0.0-next.3 select2-bootstrap-theme@0.1.0-beta.10
    remark-mdxjs@2.0.0-next.8 @dinero.js/core@2.0.0-alpha.15 @vltpkg/types@1.0.0-rc.12 @bitgo-forks/bip174@3.1.0-master.4`,
  'other platforms': `
    @img/sharp-win32-ia32@0.35.5 @img/sharp-linuxmusl-x64@0.33.5 @img/sharp-darwin-arm64@0.33.5 @parcel/watcher-win32-x64@2.5.1
    @parcel/watcher-android-arm64@2.5.1 fsevents@1.2.13`,
}
const INSTALLED = {
  'ancient versions': `
    handlebars@1.0.6-2 express@2.5.11 uglify-js@1.2.6 dateformat@1.0.2-1.2.3 underscore@1.1.7 coffee-script@1.1.3
    async@0.1.22 mime@1.2.4 minimist@0.0.8 mkdirp@0.3.0 optimist@0.3.7 wordwrap@0.0.2 colors@0.6.2 commander@0.6.1 debug@0.7.4 qs@0.4.2
    semver@1.0.14 lru-cache@2.7.3 sigmund@1.0.1 inherits@1.0.2 graceful-fs@1.2.3 nopt@1.0.10 abbrev@1.0.9 traverse@0.3.9 chainsaw@0.1.0
    buffers@0.1.1 jsonify@0.0.0 indexof@0.0.1 isarray@0.0.1 concat-map@0.0.1 ms@0.7.1 cycle@1.0.3 eyes@0.1.8 pkginfo@0.3.1
    stack-trace@0.0.10 keypress@0.1.0 pause@0.0.1 uid2@0.0.3 ejs@0.8.8 sax@0.5.8`,
  'deprecated packages and stubs': `
    request@2.88.2 left-pad@1.3.0 har-validator@5.1.5 uuid@3.4.0 inflight@1.0.6 rimraf@2.7.1 glob@7.2.3 querystring@0.2.0 urix@0.1.0
    resolve-url@0.2.1 source-map-url@0.4.1 stable@0.1.8 w3c-hr-time@1.0.2 abab@2.0.6 domexception@4.0.0 sourcemap-codec@1.4.8
    node-uuid@1.4.8 circular-json@0.3.3 natives@1.1.6 osenv@0.1.5 figgy-pudding@3.5.2 lodash.get@4.4.2 lodash.isequal@4.5.0
    @humanwhocodes/object-schema@2.0.3 @npmcli/move-file@2.0.1 @types/json5@2.2.0 @types/long@5.0.0 @types/strip-bom@4.0.1
    @types/strip-json-comments@3.0.0 fs@0.0.1-security crypto@1.0.1`,
  'scripts, optional platforms, aliases, bundles, peers and provenance': `
    chokidar@3.6.0 @parcel/watcher@2.5.1 msgpackr-extract@3.0.3 @isaacs/cliui@8.0.2 es5-ext@0.10.64 core-js-pure@3.0.1 bufferutil@4.0.8
    utf-8-validate@5.0.10 ws@8.18.0 ajv-keywords@3.5.2 use-sync-external-store@1.2.0 @sigstore/bundle@2.3.2 proc-log@4.2.0 ini@4.1.3
    npm-bundled@3.0.1 pre-commit@1.2.2 spawn-sync@1.0.15 @scarf/scarf@1.4.0 nan@2.22.0 node-addon-api@7.1.1 @types/babel__core@7.20.5
    lodash._getnative@3.9.1 string_decoder@0.10.31 undici-types@6.19.8 tslib@1.14.1 electron-to-chromium@1.5.0`,
}

const options = { variables: certificateVariables() }

const downloads = Object.entries(DOWNLOADED).map(
  ([title, text]): ComparedStep<unknown> => ({
    title: `npm downloads ${title}`,
    isOnNewMachine: true,
    run: async (machine) => {
      await machine.write({ 'tarballs/README': '' })
      await installer(machine, `npm pack --loglevel warn --pack-destination tarballs ${words(text).join(' ')}`, options)
    },
    files: ['tarballs'],
  }),
)

const installs = Object.entries(INSTALLED).flatMap(([title, text]) =>
  [
    ['npm install --legacy-peer-deps', 'package-lock.json'],
    ['pnpm install', 'pnpm-lock.yaml'],
  ].map(
    ([line = '', lockFile = '']): ComparedStep<ComparedUpstream> => ({
      title: `${line.split(' ')[0]} installs ${title}`,
      isOnNewMachine: true,
      run: async (machine, { url }) => {
        // Some packages mention the registry in their files.
        for (const spelling of [url.slice(0, -1), new URL(url).host]) machine.mask(spelling, '<registry>')
        await writeProject(machine, Object.fromEntries(words(text).map((one) => one.split(/(?!^)@/))))
        await installer(machine, line, options)
      },
      files: [lockFile, 'node_modules'],
      unsteady: STATE_FILES,
    }),
  ),
)

compare({
  format: 'npm',
  title: 'npm and pnpm with real packages',
  clients: [CLIENTS.npm, CLIENTS.pnpm],
  ...publicUpstream('npm'),
  steps: [...downloads, ...installs],
})
