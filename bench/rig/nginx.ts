/**
 * nginx with a configuration of its own: one worker, open_file_cache, sendfile, precompressed files, no access log. It takes files by WebDAV
 * below /dav/, which it does not sync.
 */
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { RigProcess } from './child.js'
import { freePort } from './ports.js'
import type { Rig } from './rig.js'
import { absent, serve } from './served.js'

export interface Nginx {
  url: string
  /** Files in this folder are served under their names. */
  root: string
  process: RigProcess
}

/** Returns undefined if nginx is not installed. */
export async function startNginx(rig: Rig): Promise<Nginx | undefined> {
  const dir = await rig.directory()
  const root = join(dir, 'root')
  await mkdir(root)
  await writeFile(join(root, 'ready'), 'ready\n')
  const port = await freePort()
  await writeFile(join(dir, 'nginx.conf'), configuration(dir, root, port))
  const env = { ...process.env, PATH: `${process.env.PATH ?? ''}:/usr/sbin` }
  const url = `http://127.0.0.1:${port}`
  const args = ['-p', dir, '-e', join(dir, 'error.log'), '-c', join(dir, 'nginx.conf')]
  const child = await serve(rig, { command: 'nginx', args, env, ready: `${url}/ready`, deadlineMs: 10_000 }).catch(
    absent,
  )
  if (!child) return undefined
  return { url, root, process: child }
}

function configuration(dir: string, root: string, port: number): string {
  // A worker of a master that runs as root would use an account without access to the directory.
  const user = process.getuid?.() === 0 ? 'user root;' : ''
  return `${user}
daemon off;
worker_processes 1;
worker_rlimit_nofile 16384;
pid ${dir}/nginx.pid;
error_log ${dir}/error.log crit;
events { worker_connections 4096; }
http {
  access_log off;
  sendfile on;
  gzip_static on;
  tcp_nopush on;
  tcp_nodelay on;
  # Bundler takes an ETag for the MD5 sum of the content.
  etag off;
  keepalive_timeout 75s;
  keepalive_requests 1000000000;
  open_file_cache max=10000 inactive=60s;
  open_file_cache_valid 60s;
  open_file_cache_min_uses 1;
  types { }
  default_type application/json;
  ${['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${dir}/${name};`).join(' ')}
  client_max_body_size 0;
  server {
    listen 127.0.0.1:${port};
    root ${root};
    location /dav/ { dav_methods PUT; create_full_put_path on; }
  }
}
`
}
