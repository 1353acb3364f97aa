//! Which failures cause an alert, who gets it and when.

mod answers;
mod causes;
mod cephadm;
mod choices;
mod clock_jumps;
mod coinciding_events;
mod disks;
mod flapping;
mod greetings;
mod growth;
mod health;
mod hidden_outages;
mod language;
mod names;
mod on_call;
mod pass;
mod planned;
mod promises;
mod recipients;
mod root_cause;
mod silences;
mod site;
mod standby;
mod standstill;
mod stories;
mod unknowns;
