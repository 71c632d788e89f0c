/** `pip download` and `uv pip install`, both without a lock file, and only with wheels. */
import { ofPython } from '../../../test/clients/client.js'
import type { BuildClient } from './client.js'

const common = {
  format: 'pypi',
  projects: [
    { name: 'web', dependencies: 'flask sqlalchemy alembic requests gunicorn pytest', added: 'celery' },
    { name: 'api', dependencies: 'fastapi uvicorn httpx typer numpy', added: 'jsonschema' },
  ],
} as const

export const pip: BuildClient = {
  ...common,
  name: 'pip',
  program: ofPython('pip'),
  results: /^wheels\//,
  build: ({ dependencies, registry, authority, run }) =>
    run(['download', '--quiet', '--only-binary=:all:', '--dest=wheels', ...dependencies], {
      PIP_INDEX_URL: indexOf(registry),
      PIP_CERT: authority,
      PIP_CONFIG_FILE: '/dev/null',
    }),
}

export const uv: BuildClient = {
  ...common,
  name: 'uv',
  program: ofPython('uv'),
  results: /^site\/.*\.(py|so)$/,
  build: ({ dependencies, registry, authority, run }) =>
    run(['pip', 'install', '--quiet', '--no-config', '--only-binary=:all:', '--target=site', ...dependencies], {
      UV_DEFAULT_INDEX: indexOf(registry),
      UV_PYTHON: ofPython('python').command?.[0] ?? 'python3',
      UV_PYTHON_DOWNLOADS: 'never',
      SSL_CERT_FILE: authority,
    }),
}

/** An upstream's address is that of its index, and a repository has its index one level below. */
function indexOf(registry: string): string {
  return registry.startsWith('https:') ? `${registry}/` : `${registry}/simple/`
}
