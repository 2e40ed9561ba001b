//! A visitor who acts in a session as the playground does. The oracle checks every walkthrough that
//! the visitor opens.

use super::oracle;
use crate::session::Session;
use flotilla_frame::model::{RepairView, SequelView, TourSubject};
use flotilla_sim::{Action, InFlight, Scenario, World};
use flotilla_types::{Duration, HEADER, Instant};
use flotilla_walkthrough::fact::Claim;
use std::sync::Arc;

pub(super) const QUESTIONS: [TourSubject; 6] = [
    TourSubject::Replication,
    TourSubject::LeaderCrash,
    TourSubject::CatchUpByEntries,
    TourSubject::CatchUpBySnapshot,
    TourSubject::ForeignSnapshot,
    TourSubject::SkippedWrite,
];

pub(super) struct Visitor {
    pub session: Session,
    /// The ids of the actions whose steps are open.
    followed: Vec<u32>,
    /// All claims of the walkthroughs so far.
    pub claims: Vec<Claim>,
}

impl Visitor {
    /// Opens a scenario's text, and goes to a moment.
    pub fn at(text: &str, millis: u64) -> Visitor {
        let mut session = Session::parse(text).expect("a scenario");
        session.seek(Instant(millis * 1_000), u64::MAX);
        Visitor {
            session,
            followed: Vec::new(),
            claims: Vec::new(),
        }
    }

    pub fn world(&self) -> &World {
        self.session.timeline().world()
    }

    /// Carries out an action, given as in a scenario after `do = `. It joins the open steps.
    pub fn also(&mut self, action: &str) -> &mut Visitor {
        let text = format!(
            "{HEADER}\nname = 'x'\nend = '1s'\nnodes = 9\nclients.count = 2\n\
             actions = [{{ at = '1s', do = {action} }}]"
        );
        let mut scenario =
            Scenario::parse(&text).unwrap_or_else(|error| panic!("{action}: {error}"));
        self.carry_out(scenario.actions.remove(0).action)
    }

    /// Carries out a repair. It joins the open steps.
    pub fn repair(&mut self, repair: &RepairView) -> &mut Visitor {
        for action in &repair.actions {
            self.carry_out(action.clone());
        }
        self
    }

    /// Goes to the last step, and retries as it offers. Returns false if it doesn't.
    pub fn retry(&mut self) -> bool {
        let SequelView { steps, retry, .. } = self.steps();
        let last = steps.last().and_then(|step| step.time);
        self.go_to(Instant(last.expect("a step"))).close_steps();
        for action in retry.iter().flat_map(|retry| &retry.actions) {
            self.carry_out(action.clone());
        }
        retry.is_some()
    }

    fn carry_out(&mut self, action: Action) -> &mut Visitor {
        self.session.act(action).expect("a valid action");

        let branch = self.session.timeline().branch();
        let done = branch.actions().nth(self.world().actions_done() - 1);
        self.followed.push(done.expect("it is done").0);
        self
    }

    /// Carries out an action that begins new steps.
    pub fn act(&mut self, action: &str) -> &mut Visitor {
        self.close_steps().also(action)
    }

    pub fn close_steps(&mut self) -> &mut Visitor {
        self.followed.clear();
        self
    }

    pub fn wait(&mut self, millis: u64) -> &mut Visitor {
        self.go_to(self.session.timeline().cursor() + Duration::millis(millis))
    }

    pub fn go_to(&mut self, time: Instant) -> &mut Visitor {
        self.session.seek(time, u64::MAX);
        self
    }

    /// Plays until such a message is in flight, and returns its id.
    pub fn await_message(&mut self, wanted: impl Fn(&InFlight) -> bool) -> u64 {
        for _ in 0..10_000 {
            if let Some(sent) = self.world().network().in_flight().find(|sent| wanted(sent)) {
                return sent.id.0;
            }
            self.session.step_forward();
        }
        panic!("no such message is sent");
    }

    /// Opens the steps of the latest actions.
    pub fn steps(&mut self) -> SequelView {
        self.session.follow_actions(None, &self.followed, true);
        self.look_ahead()
    }

    pub fn look_ahead(&mut self) -> SequelView {
        while !self.session.look_ahead(1_000) {}
        let walkthrough = self.session.walkthrough().expect("steps");
        let outline = walkthrough.outline(None).expect("it is done");
        let steps = &outline.steps;
        assert!(steps.is_sorted_by(|one, next| one.id < next.id));

        let span = [steps[0].id.time, steps[steps.len() - 1].id.time];
        let ending = outline.ending.into_iter().map(|fact| Claim {
            time: span[1],
            fact,
        });
        let mut claims = Vec::from_iter(steps.iter().flat_map(|step| step.claims()).chain(ending));

        // Whatever the visitor did, an answer to one of the tour's questions must be true too.
        for question in QUESTIONS {
            let told = walkthrough.outline(Some(question)).expect("it is done");
            claims.extend(told.steps.last().expect("a step").claims());
        }

        let scenario = Arc::clone(self.world().scenario());
        let view = self.session.sequel(None).expect("steps");
        let mut errors = oracle::errors(scenario, &claims, span);
        errors.extend(oracle::picture::errors(&self.session, &view.steps));
        assert!(
            errors.is_empty(),
            "{}\n\nafter the actions {:?} of\n{}",
            errors.join("\n"),
            self.followed,
            self.session.toml()
        );
        self.claims.extend(claims);
        view
    }

    /// Opens the steps, and goes to the last one.
    pub fn finish(&mut self) -> &mut Visitor {
        let last = self.steps().steps.pop().and_then(|step| step.time);
        self.go_to(Instant(last.expect("a step")))
    }
}
