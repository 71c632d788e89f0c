/** Reads the files of the manual. admin/manual/README.md lists the pages in order, and no other file is ever read. */
import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'

export interface ManualEntry {
  /** For example 'clients/npm'. */
  name: string
  title: string
}

export interface ManualChapter {
  title: string
  entries: ManualEntry[]
}

export async function readContents(): Promise<ManualChapter[]> {
  const chapters: ManualChapter[] = []
  for (const line of (await readSource('README')).split('\n')) {
    if (line.startsWith('## ')) chapters.push({ title: line.slice(3).trim(), entries: [] })
    const [, title, name] = /^- \[([^\]]+)\]\(([\w-]+\/[\w-]+)\.md\)/.exec(line) ?? []
    if (title && name) chapters.at(-1)?.entries.push({ name, title })
  }
  return chapters
}

/** The Markdown of a page. The manual lies beside `dist`, and this module lies at different depths below it in a bundle and in tests. */
export function readSource(name: string): Promise<string> {
  for (let folder = new URL('.', import.meta.url); folder.pathname !== '/'; folder = new URL('..', folder))
    if (existsSync(new URL('admin/manual/README.md', folder)))
      return readFile(new URL(`admin/manual/${name}.md`, folder), 'utf8')
  throw new Error('admin/manual was not found above the program')
}
