<script lang="ts">
import { formatCount, formatDuration } from '../../drawing/format';
import type { ServiceView } from '../../engine/core';
/**
 * The card of the model, the service that advises the leader which keys to evict. Its buttons make
 * it misbehave.
 */
import { getPage } from '../../state/context';
import Facts from '../../ui/Facts.svelte';
import PanelBody from '../../ui/PanelBody.svelte';
import PanelHeader from '../../views/PanelHeader.svelte';
import HitRate from './HitRate.svelte';

let { service }: { service: ServiceView } = $props();
const { session } = getPage();

const model = $derived(
  session.shown.details.find((detail) => detail.id === session.shown.leader?.id)?.cache?.model ??
    undefined,
);
const leaderText = $derived.by(() => {
  if (model === undefined) return 'does not ask: the policy is not the learned one';
  const paused = (model.pausedUntil ?? 0) - session.shown.time;
  const bad = model.failures > 0 ? `, ${formatCount(model.failures, 'bad answer')} in a row` : '';
  if (paused > 0) return `stops asking for ${formatDuration(paused)}${bad}`;
  return model.waiting
    ? `waits for an answer${bad}`
    : `has asked ${formatCount(model.requests, 'time')}${bad}`;
});
</script>

<PanelHeader title="Model" about={service.mode.replaceAll('-', ' ')} />
<PanelBody label="Model">
  <div class="row" role="group" aria-label="Behavior">
    {#each service.modes as behavior (behavior.mode)}
      <button
        class="quiet"
        aria-pressed={behavior.mode === service.mode}
        data-tip="It {behavior.description}"
        onclick={() => session.actions.act({ do: 'model_service', mode: behavior.mode })}
      >
        {behavior.mode.replaceAll('-', ' ')}
      </button>
    {/each}
  </div>
  <p data-says>Now it {service.description}.</p>
  {#if session.shown.found}
    <HitRate found={session.shown.found} />
  {/if}
  <p>
    The leader asks the model which keys are worth least, and evicts them through the log. If an
    answer makes no sense, a fixed rule decides.
  </p>
  <Facts
    rows={[
      ['Questions', `${service.asked} asked, ${service.answered} answered`],
      ['The leader', leaderText],
    ]}
  />
</PanelBody>
