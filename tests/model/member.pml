/* SPDX-License-Identifier: ISC */
/*
 * The rules for the records of one member, as a model for spin: its number (epoch and sequence), what
 * two honest hosts make of it, tombs, and suspicions. Everything that was ever signed may come again at
 * any time and in any order, looks may get lost, and insiders suspect whom they like. So what holds here
 * holds for every network.
 *
 * A step of the loop is one input of one node. When the faults are over, what is left to do is done, and
 * then all must agree. The claims are called as the simulator's invariants are (src/sim/world/checker.h), but for
 * the last two: only a model knows whose look failed, and when nothing is left to do.
 *
 * The environment's WITHOUT leaves out one rule, by its number below, which breaks a claim: model.sh says
 * which.
 */
#define DISK 1       /* an epoch is kept before it is signed under */
#define EPOCH 2      /* each life has an epoch of its own */
#define SIGNATURE 3  /* only the owner can sign */
#define ORDER 4      /* only a newer record is taken */
#define TOMB 5       /* nor one that was buried */
#define EVIDENCE 6   /* it takes two pieces */
#define LOOK 7       /* one of them our own */
#define ANSWER 8     /* a verdict ends with an answer, and not with a claim of others */
#define REVIVAL 9    /* an answer ends it without a refutation, which may be put off */
#define ANEW 10      /* no life begins with the record of the one before */
byte without;
#define rule(r) (without != r)

#define HOSTS 2
#define SEQS 3 /* of an epoch: 0..2; who has signed the last can not refute, and is left alone */
#define EPOCHS 3 /* 0: none yet */
#define NUMBERS 9
#define epoch_of(n) ((n) / SEQS)
#define seq_of(n) ((n) % SEQS)

#define UNKNOWN 0
#define ALIVE 1
#define SUSPECT 2
#define FAILED 3
#define LEFT 4

/* Never true: what is printed when a claim breaks. */
bool epoch_is_durable, one_record_one_content, only_owner_raises_sequence, record_goes_back, leave_is_final,
	status_goes_back, two_pieces_convict, own_look_convicts, views_agree;
#define claim(name, what) assert((what) || name)

/* The owner. */
bool up;
byte disk, now_n; /* the epoch that its disk holds; the number of its newest record */
bool said[NUMBERS], went[NUMBERS];

/* The hosts: what each shows, what it buried, what it holds against the record that it shows. */
byte status[HOSTS], shown[HOSTS], tomb[HOSTS], looks[HOSTS], others[HOSTS];
byte top[HOSTS]; /* the highest that it ever showed */
bool accused[NUMBERS]; /* by an honest host, of this record */

bool quiet; /* the faults are over */

inline sign(n, leaves)
{
	claim(epoch_is_durable, epoch_of(n) <= disk);
	claim(one_record_one_content, !said[n]);
	said[n] = true;
	went[n] = leaves;
	now_n = n /* last: it may be part of what stands for n */
}

inline owner_starts()
{
	if
	:: rule(DISK) && rule(EPOCH) && rule(ANEW) -> disk = disk + 1
	:: !rule(DISK) -> sign((disk + 1) * SEQS, false)
	:: (!rule(EPOCH) || !rule(ANEW)) && disk == 0 -> disk = 1
	:: !rule(ANEW) && disk > 0 -> sign(disk * SEQS, false); up = true
	:: !rule(EPOCH) && disk > 0 && seq_of(now_n) < SEQS - 1 -> sign(now_n + 1, false); up = true
	:: else -> skip
	fi;
	if
	:: !up && !said[disk * SEQS] -> sign(disk * SEQS, false); up = true
	:: up || !rule(EPOCH) || !quiet -> skip /* it may die before it says a thing */
	fi
}

inline take(h, n)
{
	claim(only_owner_raises_sequence, n <= now_n);
	/* One that lives can prove it with the record that was buried. */
	claim(record_goes_back, n > top[h] || (n == top[h] && n == now_n && up));
	claim(leave_is_final, !went[shown[h]] || epoch_of(n) > epoch_of(shown[h]));
	shown[h] = n;
	top[h] = n;
	tomb[h] = 0;
	status[h] = (went[n] -> LEFT : ALIVE);
	looks[h] = 0;
	others[h] = 0
}

/* Anything that was ever signed, whoever tells it. */
inline hear_record(h, n)
{
	select(n : SEQS .. NUMBERS - 1);
	if
	:: (said[n] || !rule(SIGNATURE)) && (n > shown[h] || (!rule(ORDER) && n != shown[h])) &&
	   (n > tomb[h] || !rule(TOMB)) -> take(h, n)
	:: else -> skip
	fi
}

#define is_up(h) (status[h] == ALIVE || status[h] == SUSPECT)
#define evidence(h) (looks[h] + others[h])
#define may_refute(n) (seq_of(n) < SEQS - 2)

inline weigh(h)
{
	if
	:: is_up(h) && (evidence(h) >= 2 || !rule(EVIDENCE)) && (looks[h] > 0 || !rule(LOOK)) ->
		claim(two_pieces_convict, evidence(h) >= 2);
		claim(own_look_convicts, looks[h] > 0);
		status[h] = FAILED
	:: is_up(h) && evidence(h) >= 2 -> status[h] = SUSPECT
	:: is_up(h) && evidence(h) < 2 -> status[h] = ALIVE
	:: else -> skip
	fi
}

inline answered(h)
{
	claim(status_goes_back, up);
	looks[h] = 0;
	others[h] = 0;
	status[h] = ALIVE
}
#define asked(h) ((up || !rule(ANSWER)) && evidence(h) > 0 && \
		  (is_up(h) || (rule(REVIVAL) && status[h] == FAILED)))

/* What is held against a record that it has: whoever holds it failed tells it so as soon as it is heard. */
#define holds(h) (shown[h] == now_n && others[h] > 0)
#define suspected (accused[now_n] || holds(0) || holds(1))

#define wrong(h) (up && (shown[h] != now_n || status[h] != ALIVE))
#define missed(h) (!up && (is_up(h) || (shown[h] != now_n && status[h] != UNKNOWN)))

init
{
	byte h, n;

	c_code { now.without = getenv("WITHOUT") ? atoi(getenv("WITHOUT")) : 0; };
	atomic { owner_starts() };
end:
	do
	/* Faults. */
	:: atomic { !quiet -> quiet = true }
	:: atomic { !quiet && up -> up = false }
	:: atomic { !quiet && up && seq_of(now_n) < SEQS - 1 -> sign(now_n + 1, true); up = false }
	:: atomic { !quiet && !up && disk < EPOCHS - 1 -> owner_starts() }
	:: atomic { !quiet -> select(h : 0 .. HOSTS - 1); hear_record(h, n); n = 0; h = 0 }
	:: atomic { !quiet -> /* an insider's word */
		select(h : 0 .. HOSTS - 1);
		if
		:: is_up(h) && may_refute(shown[h]) && others[h] < 2 -> others[h] = others[h] + 1; weigh(h)
		:: else -> skip
		fi;
		h = 0 }
	/* A look that fails: nobody is there, or it got lost. */
	:: atomic { (!up || !quiet) ->
		select(h : 0 .. HOSTS - 1);
		if
		:: is_up(h) && looks[h] < 2 && (!up || may_refute(shown[h])) ->
			looks[h] = looks[h] + 1;
			accused[shown[h]] = true;
			weigh(h)
		:: else -> skip
		fi;
		h = 0 }
	/* A probe in the grace period: it counts locally, and no suspicion is signed. */
	:: atomic { !quiet ->
		select(h : 0 .. HOSTS - 1);
		if
		:: is_up(h) && may_refute(shown[h]) && looks[h] == 0 -> looks[h] = 1
		:: else -> skip
		fi;
		h = 0 }
	/* One that is answered. */
	:: atomic { asked(0) -> answered(0) }
	:: atomic { asked(1) -> answered(1) }
	/* The dead are forgotten, and what buries them stays. */
	:: atomic { !quiet ->
		select(h : 0 .. HOSTS - 1);
		if
		:: status[h] == FAILED || status[h] == LEFT ->
			tomb[h] = shown[h];
			shown[h] = 0;
			status[h] = UNKNOWN
		:: else -> skip
		fi;
		h = 0 }
	:: atomic { !quiet && up && suspected && seq_of(now_n) < SEQS - 1 -> sign(now_n + 1, false) }
	/* The newest record comes to all in the end; who was buried and lives proves it. */
	:: atomic { quiet && now_n > shown[0] && now_n > tomb[0] -> take(0, now_n) }
	:: atomic { quiet && now_n > shown[1] && now_n > tomb[1] -> take(1, now_n) }
	:: atomic { up && status[0] == UNKNOWN && tomb[0] == now_n -> take(0, now_n) }
	:: atomic { up && status[1] == UNKNOWN && tomb[1] == now_n -> take(1, now_n) }
	/* Nothing is left to do. */
	:: atomic { timeout -> claim(views_agree, !wrong(0) && !wrong(1) && !missed(0) && !missed(1)); break }
	od
}
