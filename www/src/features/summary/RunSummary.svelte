<script lang="ts">
import { summaryWithoutBug } from '../../drawing/diagnosis';
import { formatCount, formatTime } from '../../drawing/format';
import { timeOfDay } from '../../drawing/time-of-day';
/**
 * The view Summary: wrong replies and failed checks, a chart of the slowest replies, the run's
 * incidents, such as crashes, with their effects, and the servers' alerts.
 */
import { getPage } from '../../state/context';
import { summaryReport } from '../../state/share/reports';
import CopyMarkdown from '../../views/CopyMarkdown.svelte';
import Progress from '../../views/Progress.svelte';
import Findings from './Findings.svelte';
import Phrases from './Phrases.svelte';
import SlowestReplies from './SlowestReplies.svelte';

const { session, incidents, compare, lessons } = getPage();
incidents.follow(incidents.readSummary);
const summary = $derived(
  incidents.summary && lessons.hidesBug ? summaryWithoutBug(incidents.summary) : incidents.summary,
);

async function listAt(time: number): Promise<void> {
  await session.playback.seek(time);
  incidents.list({});
}
</script>

{#if summary === undefined || incidents.isLoading}
  <Progress />
{:else}
  <section aria-label="Incidents">
    <header>
      <h2 class="title">{summary.title}</h2>
      <p class="soft">
        {summary.about}
        {#if summary.end < session.shown.endTime && !session.shown.recording?.isLive}
          <button class="link" onclick={() => session.playback.seek(session.shown.endTime)}>
            Include the rest of the run
          </button>
        {/if}
      </p>
    </header>
    <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
    <div class="body" role="group" aria-label="Chart and list" tabindex="0">
      {#each summary.findings as group, at (at)}
        <Findings {group} />
      {/each}
      <SlowestReplies {summary} ontime={listAt} />
      <ol>
        {#each summary.incidents as incident, at (at)}
          <li>
            <div class="text">
              <h3>
                <span class="number">{at + 1}</span>
                {incident.title}{incident.times > 1 ? ` ${incident.times} times, worst` : ','}
                at&nbsp;<span class="time"
                  >{timeOfDay(incident.time, 0) ?? formatTime(incident.time)}</span
                >
              </h3>
              {#each incident.lines as line, row (row)}
                <Phrases
                  phrases={line}
                  onlist={(how, text) => incidents.listAffected(at, how, text)}
                />
              {/each}
            </div>
            <div class="row">
              <button
                class={at === 0 && summary.findings.length === 0 ? 'solid' : 'quiet'}
                onclick={() => incidents.showSteps(incident)}
              >
                Show the steps
              </button>
              {#if session.shown.recording && !session.shown.isObserved}
                <button class="quiet" onclick={() => compare.openIncident(at)}>What if…</button>
              {/if}
            </div>
          </li>
        {:else}
          <li class="soft">
            No server stopped, stood still or was cut off, no disk stayed slow, and no command
            failed or waited long.
          </li>
        {/each}
      </ol>
      {#if summary.more > 0}
        <p class="soft">
          {formatCount(summary.more, 'smaller incident is', 'smaller incidents are')} left out.
        </p>
      {/if}
      {#if summary.alerts.length > 0}
        <div class="alerts" role="group" aria-label="Alerts">
          <b>{formatCount(summary.alerts.length, 'alert')}</b>
          {#each summary.alerts as { time, caption, times }, at (at)}
            <p>
              <span class="soft num time">{formatTime(time)}</span>
              <span>{caption} {times > 1 ? `(${times} times)` : ''}</span>
            </p>
          {/each}
        </div>
      {/if}
      {#each summary.lacks as text (text)}
        <p class="soft small">{text}</p>
      {/each}
      <p><CopyMarkdown report={() => summaryReport(summary)} /></p>
    </div>
  </section>
{/if}

<style>
section {
  --side: 44px;
  display: flex;
  flex-direction: column;
  min-height: 0;
}
header {
  display: grid;
  gap: 4px;
  padding: 30px var(--side) 12px;
}
h2 {
  margin-right: calc(var(--switch, 0px) - var(--side));
}
.body {
  display: grid;
  grid-template-columns: minmax(0, 1fr);
  gap: 16px;
  padding: 8px var(--side) 24px;
  overflow: auto;
  outline-offset: -2px;
}
ol {
  display: grid;
  gap: 14px;
}
li {
  display: flex;
  flex-wrap: wrap;
  gap: 12px 24px;
  align-items: center;
  padding: 14px 20px 16px;
  border: 1px solid var(--line);
  border-radius: 12px;
  background: var(--card);
}
.text {
  flex: 1 1 320px;
  min-width: 0;
  overflow-wrap: anywhere;
}
h3 {
  margin-bottom: 5px;
  font-size: 17px;
  line-height: 1.35;
}
.alerts {
  display: grid;
  gap: 4px;
  font-size: 14px;
}
.alerts b {
  font-size: 17px;
  font-weight: 600;
}
.alerts p {
  display: flex;
  gap: 12px;
}
.alerts .time {
  min-width: 60px;
}
.number {
  margin-right: 5px;
}
.time {
  white-space: nowrap;
}
@media (max-width: 699px), (max-height: 499px) {
  section {
    --side: 14px;
  }
  header {
    padding: 16px var(--side) 4px;
  }
  h2.title {
    font-size: 19px;
  }
  li {
    padding: 12px 14px;
  }
}
@media (max-width: 699px) {
  h2 {
    margin: 0;
  }
}
</style>
