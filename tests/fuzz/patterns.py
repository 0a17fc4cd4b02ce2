"""Regular expressions for fuzz.py: patterns from the grammar, then garbled with foreign syntax."""

CHARACTERS = list("aaabbbcAB1_ -.\n") + ["é", "€"]
ATOMS = ["a", "a", "a", "b", "b", "c", "A", "1", "é", " ", "-", "_", ".", "]", "}", "{", "#",
         r"\.", r"\d", r"\D", r"\w", r"\W", r"\s", r"\S", r"\n", r"\B", r"\x61", r"\u00e9",
         r"\U000020ac", r"\141", r"\0", r"\cJ", r"\ud800", r"\x110000", r"\1", r"\2", r"\12"]
CONSTRAINTS = ["^", "$", r"\A", r"\Z", r"\m", r"\M", r"\y", r"\Y", "[[:<:]]", "[[:>:]]"]
MEMBERS = ["a", "b", "a-c", "A-b", "é", "-", "]", "^", "[", ".", r"\d", r"\W", r"\]", r"\n", r"\b",
           "[:alpha:]", "[:upper:]", "[:digit:]", "[:space:]", "[:word:]", "[:ascii:]", "[.a.]",
           "[.hyphen.]", "[.space.]-[.one.]", "[=b=]", r"\ud7ff-\udfff", r"\ud800"]
QUANTIFIERS = ["*", "+", "?", "{2}", "{0}", "{1,}", "{0,2}", "{1,1}", "{2,3}"]
PREFIXES = ["(?i)", "(?x)", "(?n)", "(?p)", "(?w)", "(?e)", "(?b)", "(?q)", "***=", "***:"]
# Syntax that only PCRE2 knows, and pieces that unbalance a pattern.
FOREIGN = ["(?1)", "(?R)", r"\K", r"\C", r"\G", r"\R", r"\X", r"\h", r"\z", r"\Q", r"\E",
           r"\p{L}", r"\g{1}", r"\k<n>", r"\x{61}", r"\o{141}", r"\N", "(?<n>a)", "(?P<n>a)",
           "(?>a)", "(?|a)", "(?(1)a)", "(?(DEFINE)(a))", "(?C1)", "(?-i)", "(?i:a)", "(*ACCEPT)",
           "(*SKIP)", "(*UTF)", "(*LIMIT_HEAP=1)", "a++", "a*+", "[[:^alpha:]]", "{256}", "{3,2}",
           "{1", "(?#", "(?#c)", "(", ")", "[", "[^", "[:", ":]", "\\", "*", "?", "|", "-", "{1}",
           " ", "\n"]
USES = ["$1 ~ $2", "$1 ~* $2", "regexp_replace($1, $2, '<\\&>', 'g')", "regexp_match($1, $2)",
        "regexp_replace($1, $2, '\\2\\1')", "regexp_split_to_array($1, $2)", "regexp_count($1, $2)",
        "regexp_instr($1, $2, 2)", "regexp_substr($1, $2)", "$1 SIMILAR TO $2"]


def piece(r, depth):
    kind = r.randrange(20)
    if kind < 2:
        return r.choice(CONSTRAINTS)
    if kind < 3 and depth > 0:
        return r.choice(["(?=", "(?!", "(?<=", "(?<!"]) + alternatives(r, depth - 1) + ")"
    if kind < 7 and depth > 0:
        atom = r.choice(["(", "(", "(?:"]) + alternatives(r, depth - 1) + ")"
    elif kind < 10:
        atom = r.choice(["[", "[", "[^"]) + "".join(r.choices(MEMBERS, k=r.randint(1, 3))) + "]"
    else:
        atom = r.choice(ATOMS)
    if r.random() < 0.4:
        atom += r.choice(QUANTIFIERS) + ("?" if r.random() < 0.1 else "")
    return atom


def alternatives(r, depth):
    return "|".join("".join(piece(r, depth) for _ in range(r.randint(0, 3)))
                    for _ in range(r.choice([1, 1, 1, 2, 3])))


def pattern(r):
    text = (r.choice(PREFIXES) if r.random() < 0.2 else "") + alternatives(r, 2)
    for _ in range(r.choice([0, 0, 0, 1, 1, 2])):
        at = r.randint(0, len(text))
        text = text[:at] + r.choice(FOREIGN) + text[at + r.randrange(2):]
    return text


def subject(r):
    """Mostly short. A long one makes backtracking give way to the other matcher."""
    return "".join(r.choices(CHARACTERS, k=r.randint(0, 8))) * (500 if r.random() < 0.02 else 1)
