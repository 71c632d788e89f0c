/**
 * Uploads files from the browser: several at once, in parts, with progress. After a broken connection an upload goes on where it was, also
 * after the page was loaded again. Without this script the same form sends one file.
 */
export const UPLOAD_SCRIPT = `
const form = document.querySelector('form[data-upload]')
if (form) {
  const PART = 32 * 1024 * 1024
  const [input, area, list] = [form.querySelector('input[type=file]'), form.querySelector('.drop'), document.querySelector('#uploads')]
  const endings = form.dataset.endings.split(' ').filter((ending) => ending !== '')
  /** What files told about others that are uploaded with them. */
  const companions = []
  let last = Promise.resolve()
  let unfinished = 0

  const cancelled = () => Object.assign(new Error('Cancelled'), { isCancelled: true })

  const send = (step, query, body, onProgress, signal) =>
    new Promise((resolve, reject) => {
      const request = new XMLHttpRequest()
      signal?.addEventListener('abort', () => { request.abort(); reject(cancelled()) }, { once: true })
      request.open('POST', location.pathname + '?' + new URLSearchParams({ do: step, ...query }))
      request.setRequestHeader('x-csrf-token', form.elements.csrf.value)
      request.setRequestHeader('content-type', body instanceof Blob ? 'application/octet-stream' : 'application/json')
      if (onProgress) request.upload.onprogress = ({ loaded }) => onProgress(loaded)
      request.onerror = async () => {
        // A file that cannot be read any more looks like a broken connection.
        const isReadable = !(body instanceof Blob) || (await body.slice(0, 1).arrayBuffer().then(() => true, () => false))
        const reason = isReadable ? 'The connection is broken' : 'The browser cannot read this file any more. Was it changed, moved or removed?'
        reject(Object.assign(new Error(reason), { isTemporary: isReadable }))
      }
      request.onload = () => {
        const answer = (() => { try { return JSON.parse(request.responseText) } catch { return {} } })()
        if (request.status < 300) return resolve(answer)
        const isTemporary = [429, 502, 503, 504].includes(request.status) || answer.code === 'wrong_offset'
        reject(Object.assign(new Error(answer.detail ?? 'The registry answered ' + request.status), { isTemporary, status: request.status }))
      }
      request.send(body)
    })

  const later = (ms, signal) => new Promise((resolve) => {
    const timer = setTimeout(resolve, ms)
    const now = () => { clearTimeout(timer); resolve() }
    addEventListener('online', now, { once: true })
    signal.addEventListener('abort', now, { once: true })
  })

  const persist = async (row, work) => {
    for (let wait = 500; ; wait = Math.min(wait * 2, 15_000)) {
      if (row.signal.aborted) throw cancelled()
      try { return await work() } catch (error) {
        if (!error.isTemporary) throw error
        row.say('Waiting for the connection. The upload will go on where it was.')
        await later(wait, row.signal)
      }
    }
  }

  const keyOf = (file) => ['upload', location.pathname, file.name, file.size, file.lastModified].join(' ')

  const begin = async (row, file) => {
    const key = keyOf(file)
    const known = sessionStorage.getItem(key)
    if (known) {
      try { return await persist(row, () => send('progress', { id: known })) } catch (error) {
        if (error.isCancelled) throw error
        sessionStorage.removeItem(key)
      }
    }
    const begun = await persist(row, () => send('begin', {}, JSON.stringify({ size: file.size, name: file.name })))
    sessionStorage.setItem(key, begun.id)
    return begun
  }

  const transfer = async (row, file) => {
    let { id, offset } = await begin(row, file)
    while (offset < file.size) {
      const from = offset
      row.progress(from, file.size)
      offset = (await persist(row, async () => {
        const at = (await send('progress', { id })).offset
        if (at !== from) return { offset: at }
        return send('append', { id, offset: from }, file.slice(from, from + PART), (sent) => row.progress(from + sent, file.size), row.signal)
      })).offset
    }
    return id
  }

  const fieldsFor = ({ name, folder = '' }) => {
    const typed = [...form.querySelectorAll('input[name^="field-"]')].map(({ name, value }) => [name.slice('field-'.length), value.trim()])
    const told = companions.findLast(({ prefix }) => name.startsWith(prefix))
    const fields = { ...told?.fields, ...Object.fromEntries(typed.filter(([, value]) => value !== '')) }
    // Plain files keep their places in a dropped folder.
    if (!form.elements['field-path']) return fields
    return { ...fields, path: (fields.path ?? '').replace(/[^/]$/, '$&/') + folder }
  }

  const upload = async (row, file) => {
    try {
      if (row.signal.aborted) throw cancelled()
      row.begin()
      row.id ??= await transfer(row, file)
      row.progress()
      const body = JSON.stringify({ name: file.name, fields: fieldsFor(file) })
      const done = await persist(row, () => send('publish', { id: row.id }, body))
      if (done.companions) companions.push(done.companions)
      row.done(done.published)
    } catch (error) {
      if (error.status === 404 || error.isCancelled) row.id = undefined
      if (error.isCancelled) await forget(file)
      row.fail(error.message)
    }
    unfinished--
  }

  /** The registry deletes what arrived. Without an answer, it does so after a day. */
  const forget = async (file) => {
    const id = sessionStorage.getItem(keyOf(file))
    sessionStorage.removeItem(keyOf(file))
    if (id) await send('cancel', { id }).catch(() => undefined)
  }

  const queue = (row, file) => {
    unfinished++
    row.wait()
    last = last.then(() => upload(row, file))
  }

  addEventListener('beforeunload', (event) => { if (unfinished > 0) event.preventDefault() })

  const amount = (bytes) => {
    const power = Math.min(4, Math.floor(Math.log2(Math.max(1, bytes)) / 10))
    return (bytes / 1024 ** power).toFixed(power > 0 ? 1 : 0) + ' ' + ['B', 'KiB', 'MiB', 'GiB', 'TiB'][power]
  }
  const duration = (seconds) => seconds < 90 ? Math.ceil(seconds) + ' s' : seconds < 5400 ? Math.round(seconds / 60) + ' min' : Math.round(seconds / 3600) + ' h'

  const rowFor = (file) => {
    const row = document.querySelector('#upload-row').content.firstElementChild.cloneNode(true)
    const [name, state, bar, again, cancel, share] = ['.name', '.state', 'progress', '.again', '.cancel', 'small'].map((one) => row.querySelector(one))
    const say = (text, kind) => { state.textContent = text; state.className = 'state ' + kind }
    name.textContent = file.name
    bar.setAttribute('aria-label', file.name)
    let [stop, start] = [new AbortController(), undefined]
    again.addEventListener('click', () => queue(row.entry, file))
    cancel.addEventListener('click', () => { stop.abort(); cancel.hidden = true; say('Cancelled', 'pending') })
    list.append(row)
    row.entry = {
      get signal() { return stop.signal },
      wait: () => { stop = new AbortController(); start = undefined; again.hidden = bar.hidden = true; cancel.hidden = false; say('Waiting', 'pending') },
      say: (text) => say(text, 'pending'),
      begin: () => { bar.hidden = false; say('Uploading', 'pending') },
      progress: (at, size) => {
        if (size) { bar.max = size; bar.value = at } else bar.removeAttribute('value')
        cancel.hidden = !size
        start ??= { at, ms: performance.now() }
        const perSecond = (1000 * (at - start.at)) / (performance.now() - start.ms)
        const speed = perSecond > 0 ? ', ' + amount(perSecond) + '/s, ' + duration((size - at) / perSecond) + ' left' : ''
        share.textContent = size ? Math.floor((at / size) * 100) + ' %' + speed : ''
        const text = size ? 'Uploading' : 'Publishing'
        if (state.textContent !== text) say(text, 'pending')
      },
      done: (published) => {
        bar.hidden = cancel.hidden = true
        say('Published', 'online')
        for (const one of published) {
          const link = document.createElement('a')
          link.href = one.version === ''
            ? form.dataset.browse + '/files/' + one.package.split('/').map(encodeURIComponent).join('/')
            : form.dataset.browse + '/package/' + one.package.split('/').map(encodeURIComponent).join('/') + '?version=' + encodeURIComponent(one.version)
          link.textContent = (one.package + ' ' + one.version).trim()
          state.append(' ', link)
        }
      },
      fail: (reason) => { bar.hidden = cancel.hidden = true; again.hidden = false; share.textContent = ''; say(reason.replace(/[.]?$/, '.'), 'offline') },
    }
    return row.entry
  }

  /** The files of a dropped file or folder. */
  const filesOf = async (entry) => {
    if (entry.isFile) {
      const file = await new Promise((resolve, reject) => entry.file(resolve, reject))
      return [Object.assign(file, { folder: entry.fullPath.slice(1, -entry.name.length) })]
    }
    const [reader, files] = [entry.createReader(), []]
    for (;;) {
      // The reader gives some entries at a time.
      const entries = await new Promise((resolve, reject) => reader.readEntries(resolve, reject))
      if (entries.length === 0) return files
      for (const one of entries) files.push(...(await filesOf(one)))
    }
  }

  const add = (files) => {
    const rank = ({ name }) => endings.findIndex((ending) => name.endsWith(ending))
    for (const file of [...files].sort((a, b) => rank(a) - rank(b))) queue(rowFor(file), file)
    list.hidden = false
  }

  input.multiple = true
  input.required = false
  form.querySelector('button').hidden = true
  input.addEventListener('change', () => { add(input.files); input.value = '' })
  for (const type of ['dragenter', 'dragover', 'dragleave', 'drop'])
    area.addEventListener(type, (event) => {
      event.preventDefault()
      area.classList.toggle('over', type === 'dragenter' || type === 'dragover')
    })
  area.addEventListener('drop', async ({ dataTransfer }) => {
    // After the event, the browser forgets what was dropped.
    const [files, entries] = [[...dataTransfer.files], [...dataTransfer.items].map((item) => item.webkitGetAsEntry?.())]
    if (!entries.some((entry) => entry?.isDirectory)) return add(files)
    add((await Promise.all(entries.filter(Boolean).map(filesOf))).flat())
  })
  form.addEventListener('submit', (event) => event.preventDefault())
}
`
