/**
 * Settings of the embedded server: durable, with moderate memory and few log messages. They go on the command line,
 * which overrides its files.
 */
import type { PostgresEndpoint } from './endpoint.js'

const SETTINGS: Readonly<Record<string, string>> = {
  fsync: 'on',
  synchronous_commit: 'on',
  full_page_writes: 'on',
  shared_buffers: '128MB',
  max_connections: '50',
  max_wal_size: '1GB',
  min_wal_size: '64MB',
  wal_compression: 'on',
  checkpoint_completion_target: '0.9',
  password_encryption: 'scram-sha-256',
  jit: 'off',
  // A query whose deadline has passed would otherwise run on beside its next attempt. Postgres cannot check this on Windows.
  client_connection_check_interval: process.platform === 'win32' ? '0' : '5s',
  timezone: 'UTC',
  log_timezone: 'UTC',
  logging_collector: 'off',
  log_checkpoints: 'off',
  // Statements may contain secrets, and every refused duplicate would be logged as an ERROR.
  log_min_messages: 'log',
  log_min_error_statement: 'panic',
  log_statement: 'none',
}

export function serverSettings(endpoint: PostgresEndpoint, overrides: Readonly<Record<string, string>> = {}): string[] {
  const where: Record<string, string> =
    'port' in endpoint
      ? { listen_addresses: '127.0.0.1', port: String(endpoint.port), unix_socket_directories: '' }
      : {
          listen_addresses: '',
          port: '5432',
          unix_socket_directories: endpoint.socketDir,
          unix_socket_permissions: '0700',
        }
  return Object.entries({ ...SETTINGS, ...overrides, ...where }).flatMap(([name, value]) => ['-c', `${name}=${value}`])
}
