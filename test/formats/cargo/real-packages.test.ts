/** Cargo downloads real crates with odd names and versions, most of them from lock files of Cargo itself. It builds none of them. */
import { readdir, rename } from 'node:fs/promises'
import { join } from 'node:path'
import { compare } from '../comparing/compare.js'
import type { ComparedStep } from '../comparing/comparison.js'
import { certificateVariables, publicUpstream, words } from '../comparing/public-upstream.js'
import { CARGO, cargo, writeProject } from './cargo-command.js'

/** The crates by what is odd about them. */
const CRATES = {
  'build metadata': `
    curl-sys@0.4.90+curl-8.21.0 libgit2-sys@0.18.7+1.9.6 libnghttp2-sys@0.1.13+1.68.1 toml@1.1.2+spec-1.1.0 toml_datetime@1.1.1+spec-1.1.0
    toml_edit@0.25.12+spec-1.1.0 toml_parser@1.1.2+spec-1.1.0 toml_writer@1.1.1+spec-1.1.0 wasi@0.11.1+wasi-snapshot-preview1
    wasip2@1.0.4+wasi-0.2.12`,
  'capital letters': `
    Inflector@0.11.4 RustyXML@0.3.0`,
  'names of up to three letters, which have other folders': `
    cc@1.4.3 der@0.7.10 ff@0.13.1 fnv@1.0.7 h2@0.4.15 hex@0.4.3 log@0.4.33 mio@1.2.1 nix@0.31.3 nom@7.1.3 syn@1.0.109 syn@2.0.118
    tar@0.4.46 url@2.5.8`,
  'underscores and digits': `
    android_system_properties@0.1.5 cargo_metadata@0.23.1 cfg_aliases@0.2.2 clap_builder@4.6.0 clap_complete@4.6.6 clap_lex@1.1.0
    constant_time_eq@0.4.2 content_inspector@0.2.4 darling_core@0.20.11 darling_macro@0.20.11 derive_builder@0.20.2
    derive_builder_core@0.20.2 derive_builder_macro@0.20.2 encoding_rs@0.8.35 form_urlencoded@1.2.2 icu_collections@2.2.0
    icu_locale_core@2.2.0 icu_normalizer@2.2.0 icu_normalizer_data@2.2.0 icu_properties@2.2.0 icu_properties_data@2.2.0 icu_provider@2.2.0
    ident_case@1.0.1 idna_adapter@1.2.2 is_executable@1.0.6 is_terminal_polyfill@1.70.2 lazy_static@1.5.0 lock_api@0.4.14
    miniz_oxide@0.8.9 once_cell@1.21.4 once_cell_polyfill@1.70.2 os_info@3.15.0 page_size@0.6.0 parking_lot@0.12.5 parking_lot_core@0.9.12
    partial_ref@0.3.3 partial_ref_derive@0.3.3 pest_derive@2.8.6 pest_generator@2.8.6 pest_meta@2.8.6 potential_utf@0.1.5
    rand_chacha@0.9.0 rand_core@0.6.4 rand_core@0.9.5 rand_core@0.10.1 rand_xorshift@0.4.0 rand_xoshiro@0.6.0 redox_syscall@0.5.18
    schemars_derive@1.2.1 serde_core@1.0.228 serde_derive@1.0.228 serde_derive_internals@0.29.1 serde_ignored@0.1.14 serde_json@1.0.150
    serde_spanned@1.1.1 stable_deref_trait@1.2.1 static_assertions@1.1.0 sync_wrapper@1.0.2 terminal_size@0.4.4 thread_local@1.1.9
    tinyvec_macros@0.1.1 utf8_iter@1.0.4 vec_mut_scan@0.3.0 version_check@0.9.5`,
  'crates for other platforms, with thousands of features': `
    core-foundation@0.10.1 core-foundation-sys@0.8.7 objc2@0.6.4 objc2-cloud-kit@0.3.2 objc2-core-data@0.3.2 objc2-core-foundation@0.3.2
    objc2-core-graphics@0.3.2 objc2-core-image@0.3.2 objc2-core-location@0.3.2 objc2-core-text@0.3.2 objc2-encode@4.1.0
    objc2-foundation@0.3.2 objc2-io-surface@0.3.2 objc2-quartz-core@0.3.2 objc2-ui-kit@0.3.2 objc2-user-notifications@0.3.2 r-efi@5.3.0
    r-efi@6.0.0 schannel@0.1.29 security-framework@3.7.0 security-framework-sys@2.17.0 wasm-bindgen@0.2.126 wasm-bindgen-futures@0.4.76
    wasm-bindgen-macro@0.2.126 wasm-bindgen-macro-support@0.2.126 wasm-bindgen-shared@0.2.126 windows-link@0.2.1 windows-sys@0.52.0
    windows-sys@0.61.2 windows-targets@0.52.6`,
  'ancient crates of 2015': `
    advapi32-sys@0.1.0 bitflags@0.1.1 bufstream@0.1.1 curl@0.2.10 curl-sys@0.1.22 docopt@0.6.64 env_logger@0.3.1 flate2@0.2.7
    git2@0.2.11 git2-curl@0.2.4 glob@0.2.10 kernel32-sys@0.1.0 libc@0.1.8 libgit2-sys@0.2.14 libssh2-sys@0.1.24 log@0.3.1
    matches@0.1.2 miniz-sys@0.1.5 num_cpus@0.1.0 openssl-sys@0.6.2 pkg-config@0.3.4 pnacl-build-helper@1.4.0 rand@0.3.8 regex@0.1.30
    rustc-serialize@0.3.14 strsim@0.3.0 tar@0.2.13 tempdir@0.3.4 term@0.2.7 threadpool@0.1.4 time@0.1.25 toml@0.1.20
    url@0.2.34 winapi@0.1.17`,
  'old crates of 2017': `
    advapi32-sys@0.2.0 aho-corasick@0.6.3 backtrace@0.3.3 bitflags@0.7.0 bufstream@0.1.3 cfg-if@0.1.2 conv@0.3.3 core-foundation-sys@0.4.4
    crossbeam@0.3.0 curl-sys@0.3.15 dbghelp-sys@0.2.0 dtoa@0.4.2 error-chain@0.11.0 flate2@0.2.20 foreign-types@0.2.0 git2@0.6.8
    glob@0.2.11 hamcrest@0.1.1 home@0.3.0 ignore@0.2.2 jobserver@0.1.6 lazy_static@0.2.8 libgit2-sys@0.6.15 libz-sys@1.0.17 magenta@0.1.1
    matches@0.1.6 memchr@1.0.1 num@0.1.40 num-complex@0.1.40 num-iter@0.1.34 num-traits@0.1.40 openssl@0.9.19
    openssl-sys@0.9.19 pkg-config@0.3.9 quote@0.3.15 redox_syscall@0.1.31 regex@0.2.2 regex-syntax@0.4.1 rustc-serialize@0.3.24
    scoped-tls@0.1.0 semver@0.8.0 serde@1.0.15 serde_derive_internals@0.16.0 serde_json@1.0.3 socket2@0.2.3 syn@0.11.11 tar@0.4.13
    termcolor@0.3.3 thread_local@0.2.7 toml@0.4.5 unicode-normalization@0.1.5 unreachable@1.0.0 userenv-sys@0.2.0 utf8-ranges@1.0.0
    void@1.0.2 winapi@0.2.8 wincolor@0.1.4`,
}
const YANKED = words('ahash@0.7.6 cpufeatures@0.2.2 crossbeam-channel@0.5.14 hermit-abi@0.3.1 miow@0.2.1')

const variables = certificateVariables()

/** Many of these crates cannot be in one project, so each is downloaded by itself. */
const downloads = Object.entries(CRATES).map(
  ([title, text]): ComparedStep<unknown> => ({
    title,
    isOnNewMachine: true,
    run: async (machine) => {
      for (const crate of words(text)) await cargo(machine, `info --registry up ${crate}`, { variables })
      // The cache's folder is named after a hash of the registry's address.
      const [folder = ''] = await readdir(join(machine.home, '.cargo/registry/cache'))
      await rename(join(machine.home, '.cargo/registry/cache', folder), join(machine.project, 'crates'))
    },
    files: ['crates'],
  }),
)

compare({
  format: 'cargo',
  title: 'cargo with real crates',
  clients: [CARGO],
  ...publicUpstream('cargo'),
  steps: [
    ...downloads,
    {
      title: 'a project that pins yanked crates',
      isOnNewMachine: true,
      run: async (machine) => {
        const pins = YANKED.map((crate) => crate.split('@'))
        await writeProject(
          machine,
          pins.map(([name, version]) => `${name} = "${version}"`),
        )
        for (const [name, version] of pins) await cargo(machine, `update ${name} --precise ${version}`, { variables })
        await cargo(machine, 'vendor --respect-source-config', { variables })
      },
      files: ['Cargo.lock', 'vendor'],
    },
  ],
})
