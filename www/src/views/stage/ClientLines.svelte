<script lang="ts">
import { CLIENT_LINE } from '../../drawing/figure';
import { cutTo } from '../../drawing/fit';
import type { StageLayout } from '../../drawing/geometry';
import { answerColor, shorten, withoutPadding } from '../../drawing/words';
/** The clients' commands and answers as lines below the cluster, on a stage that has no room for their cards. */
import type { StageClient } from '../../engine/core';

let { clients, stage }: { clients: readonly StageClient[]; stage: StageLayout } = $props();
</script>

{#each clients.filter(({ command }) => command) as client, at (client.id)}
  {@const { id, command, told, waits } = client}
  <text
    x={(stage.left + stage.right) / 2}
    y={stage.bottom + (at + 1) * CLIENT_LINE - 2}
    data-client-line={id}
  >
    <tspan>c{id}</tspan>
    {cutTo(withoutPadding(command), 0.6 * (stage.right - stage.left), 13)}:
    <tspan style:fill={waits ? 'var(--soft)' : answerColor(client)}>
      {shorten(withoutPadding(told), 14)}
    </tspan>
  </text>
{/each}

<style>
text {
  font-size: 13px;
  fill: var(--ink);
  text-anchor: middle;
}
tspan {
  font-weight: 600;
}
</style>
