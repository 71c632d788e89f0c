/**
 * Keyboard access to the search: `/` focuses the search box, the arrow keys move between the box and the results. Forms that
 * ask a question leave empty fields out of the address. Escape closes the list of an area's pages.
 */
export const SEARCH_SCRIPT = `
// Sections that the visitor opened stay open when their page is updated.
htmx.config.morphIgnore.push('open')
const box = () => [...document.querySelectorAll('input[type=search]')].find((input) => input.checkVisibility())
const results = () => [...document.querySelectorAll('#results .elsewhere a, #results .found a')]
document.addEventListener('keydown', (event) => {
  const { key, target } = event
  if (event.defaultPrevented || event.ctrlKey || event.metaKey || event.altKey) return
  if (key === '/' && !target.closest('input, textarea, select, [contenteditable]')) {
    event.preventDefault()
    box()?.select()
    box()?.focus()
  }
  const open = key === 'Escape' && document.querySelector(':hover > .shortcuts')
  if (open) {
    open.hidden = true
    open.parentElement.addEventListener('mouseleave', () => { open.hidden = false }, { once: true })
  }
  if (key !== 'ArrowDown' && key !== 'ArrowUp') return
  const all = results()
  const at = all.indexOf(target)
  if (at < 0 && target !== box()) return
  const next = at + (key === 'ArrowDown' ? 1 : -1)
  const chosen = next === -1 ? box() : all[next]
  if (!chosen || next < -1) return
  event.preventDefault()
  chosen.focus()
})
document.addEventListener('formdata', ({ target, formData }) => {
  if (target.method !== 'get') return
  for (const [name, value] of [...formData]) if (value === '') formData.delete(name)
})
`
