/** `go mod download` with a complete `go.sum`, so that no checksum database is asked. */
import { program } from '../../../test/clients/client.js'
import type { BuildClient, BuildFolder } from './client.js'

export const go: BuildClient = {
  name: 'go',
  format: 'go',
  program: program('go'),
  projects: [
    {
      name: 'tool',
      dependencies: 'github.com/spf13/cobra@v1.8.1 github.com/spf13/viper@v1.19.0 go.uber.org/zap@v1.27.0',
      added: 'github.com/fatih/color@v1.17.0',
    },
    {
      name: 'service',
      dependencies: 'github.com/gin-gonic/gin@v1.10.0 github.com/jackc/pgx/v5@v5.6.0',
      added: 'github.com/redis/go-redis/v9@v9.6.1',
    },
  ],
  results: /\/@v\/[^/]*\.(zip|mod)$/,
  lock: {
    files: ['go.mod', 'go.sum'],
    write: async (build) => {
      const modules = build.dependencies.map((dependency) => dependency.split('@'))
      await build.write({
        'go.mod': `module app\ngo 1.22\n${modules.map((module) => `require ${module.join(' ')}\n`).join('')}`,
        'app/app.go': `package app\n${modules.map(([path]) => `import _ "${path}"\n`).join('')}`,
      })
      await runGo(build, ['mod', 'tidy'])
    },
  },
  build: (build) => runGo(build, ['mod', 'download']),
}

async function runGo({ folder, registry, authority, write, run }: BuildFolder, args: string[]): Promise<void> {
  await write({ '.config/go/telemetry/mode': 'off' })
  await run(args, {
    GOPROXY: registry,
    GOSUMDB: 'off',
    GOTOOLCHAIN: 'local',
    // The go command does not search folders with such a name for the project's packages.
    GOPATH: `${folder}/_go`,
    GOFLAGS: '-modcacherw',
    SSL_CERT_FILE: authority,
  })
}
