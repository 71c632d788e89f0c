/** Styles of the pages about nodes. */
export const NODES = `
.node-facts .facts { grid-template-columns: repeat(auto-fill, minmax(min(100%, 13rem), 1fr)); }
.troubles { list-style: none; display: grid; gap: .3rem; padding: 0; }
.troubles li { margin: 0; padding: .5rem .9rem; border-radius: .4rem; overflow-wrap: anywhere; }
.troubles li:not(.problem) { background: var(--wait-ground); color: var(--wait); }
td > small.below { display: block; }
.card.outages { margin: 0 0 .9rem; }
.outages .note { margin: .3rem 0 0; }
.troubles a { color: inherit; font-weight: 600; }

/* The map of the mesh. */
.map svg { display: block; margin: .5rem auto; }
.map .box { fill: var(--card); stroke: var(--field); }
.map .primary { fill: var(--accent-ground); stroke: var(--accent); }
.map a:is(:hover, :focus-visible) .box { stroke: var(--accent); stroke-width: 2; }
.map text { fill: var(--ink); font-size: 12px; }
.map .name { font-size: 14px; font-weight: 650; }
.map .middle { text-anchor: middle; }
.map .region { fill: var(--soft); font-weight: 600; }
.map .detail { fill: var(--soft); }
.map .label { stroke: var(--card); stroke-width: 5; stroke-linejoin: round; paint-order: stroke; font-size: 11.5px; }
.map path { fill: none; stroke: color-mix(in srgb, var(--field) 60%, var(--card)); }
.map .broken { stroke: var(--bad); stroke-dasharray: 5 6; }
.map .link { stroke: var(--accent); opacity: .75; }
.map .idle { stroke-dasharray: 2 4; opacity: .4; }
.map .online circle { fill: var(--good); }
.map .offline circle, .map .offline .detail { fill: var(--bad); }
.map .offline .box { fill: var(--bad-ground); stroke: var(--bad); stroke-width: 2; }
.map .pending circle, .map .pending .detail { fill: var(--wait); }
.map .pending .box { fill: var(--wait-ground); stroke: var(--wait); }
.map .track { fill: var(--line); }
.map .fill { fill: var(--accent); }
`
