/** The real Bazel builds files and folders with the lines of admin/manual/build-caches/bazel.md. */
import { realpath } from 'node:fs/promises'
import { join } from 'node:path'
import { writeFiles } from '../../deploy/connect/laptop.js'
import { installed, JAVA_OPTIONS } from '../client.js'
import { type CachingTool, PARTS } from './machines.js'
import { describeBuildTool } from './story.js'

const BAZEL = installed('bazel', '../build-tools/bin/bazel-real')
/** Bazel's own tools depend on these modules. The project needs none of them, so empty ones stand in for a registry. */
const MODULES =
  'rules_license buildozer platforms zlib protobuf rules_java rules_cc rules_python rules_shell apple_support'.split(
    ' ',
  )
/** Each action has a file, an empty file, a folder and a message, since a result names each of them in another way. */
const RULE = `
def _part(ctx):
    file, empty = [ctx.actions.declare_file(ctx.label.name + end) for end in [".txt", ".empty"]]
    folder = ctx.actions.declare_directory(ctx.label.name + "-files")
    ctx.actions.run_shell(
        outputs = [file, empty, folder],
        arguments = [ctx.attr.text, file.path, empty.path, folder.path],
        command = 'echo $1 > $2; touch $3; mkdir -p $4/deep; echo $1 below > $4/deep/file; echo built $1',
    )
    return DefaultInfo(files = depset([file, empty, folder]))

part = rule(_part, attrs = {"text": attr.string()})
`

const bazel: CachingTool = {
  page: 'bazel',
  programs: [BAZEL],
  project: (text) => ({
    'MODULE.bazel': '',
    'part.bzl': RULE,
    BUILD: [
      'load(":part.bzl", "part")',
      'platform(name = "here")',
      ...PARTS.map((part, at) => `part(name = "${part}", text = "${at === 0 ? text : part}")`),
    ].join('\n'),
  }),
  outputs: PARTS.flatMap((part) => [`bazel-bin/${part}.txt`, `bazel-bin/${part}-files/deep/file`]),
  hits: (output) => Number(/(\d+) remote cache hit/.exec(output)?.[1] ?? 0),
  complaint: /Remote Cache/,
  tellsTime: true,
  async prepare(home) {
    // The helpers of conda's build find their libraries only if they are unpacked below its prefix.
    const unpacked = join(await realpath(BAZEL.command?.[0] ?? ''), '../../share/bazel')
    const settings = [
      `startup --batch --output_user_root=${unpacked} --output_base=${home}/output`,
      ...JAVA_OPTIONS.map((option) => `startup --host_jvm_args=${option}`),
      `common --registry=file://${home}/no-registry --repository_disable_download --lockfile_mode=off`,
      'common --host_platform=//:here --platforms=//:here --incompatible_autoload_externally=',
      ...MODULES.map((name) => `common --override_module=${name}=${home}/${name}`),
    ]
    const modules = MODULES.map((name) => [`${name}/MODULE.bazel`, `module(name = "${name}")`])
    await writeFiles(home, { '.bazelrc': settings.join('\n'), ...Object.fromEntries(modules) })
    return {}
  },
}

describeBuildTool('Bazel', bazel)
