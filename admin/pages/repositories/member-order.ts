/** Moves a member of a new virtual repository up by one place. Its neighbour moves instead of it, so that the button keeps the focus. */
export const MEMBER_ORDER_SCRIPT = `
document.addEventListener('click', ({ target }) => {
  const row = target.closest?.('[data-move-up]')?.closest('li')
  if (!row?.previousElementSibling) return
  row.after(row.previousElementSibling)
  if (!row.previousElementSibling) row.querySelector('input').focus()
  row.dispatchEvent(new Event('input', { bubbles: true }))
})
`
