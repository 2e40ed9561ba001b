<script lang="ts">
import { CLIENT_LINE } from '../../drawing/figure';
import { cutCommand } from '../../drawing/fit-text';
import { answerColor, shorten, withoutPadding } from '../../drawing/format';
import type { StageLayout } from '../../drawing/geometry';
/**
 * The clients' commands and answers as lines below the cluster, on a stage that has no room for
 * their cards.
 */
import type { StageClient } from '../../engine/core';
import { getPage } from '../../state/context';

let { clients, stage }: { clients: readonly StageClient[]; stage: StageLayout } = $props();
const { subject } = getPage();

/** The room below a line's baseline, in pixels. */
const DESCENT = 5;
</script>

{#each clients.filter(({ command }) => command) as client, line (client.id)}
  {const { id, command, told, waits } = $derived(client)}
  <text
    x={(stage.left + stage.right) / 2}
    y={stage.bottom + (line + 1) * CLIENT_LINE - DESCENT}
    class={{ muted: subject.mutesClient(id) }}
    data-client-line={id}
  >
    <tspan>c{id}</tspan>
    {cutCommand(withoutPadding(command), 0.6 * (stage.right - stage.left), 13)}:
    <tspan style:fill={waits ? 'var(--soft)' : answerColor(client)}>
      {shorten(withoutPadding(told), 15)}
    </tspan>
  </text>
{/each}

<style>
text {
  font-size: 13px;
  fill: var(--ink);
  text-anchor: middle;
}
.muted {
  --ink: var(--soft);
  --good: var(--soft);
}
tspan {
  font-weight: 600;
}
</style>
