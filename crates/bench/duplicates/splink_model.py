"""Splink's configuration: Banyan's fields, normalisation, blocking keys and comparison levels."""

import logging
import time
from dataclasses import dataclass
from typing import Any

import duckdb
import pandas as pd
from splink import DuckDBAPI, Linker, SettingsCreator, block_on

Comparison = dict[str, Any]

NAMES = ["name", "father", "mother", "spouse"]
SYLLABLE = (
    "(|b|c|ch|d|g|gh|gi|h|k|kh|l|m|n|ng|ngh|nh|p|ph|qu|r|s|t|th|tr|v|x)"
    "(a|e|i|o|u|y|ie|ye|oa|oe|ua|ue|uo|uy|uye)(|a|c|ch|i|m|n|ng|nh|o|p|t|u|y)"
)


def one_edit(left: str, right: str) -> str:
    # The cheaper Levenshtein distance rules out most pairs first.
    return f"(levenshtein({left}, {right}) <= 2 and damerau_levenshtein({left}, {right}) <= 1)"


# Conditions for each level, best first. `#` stands for the column.
EXACT = "#_l = #_r"
TYPO = one_edit("#_l", "#_r")
TWO_GIVEN_NAMES = "(#_given_l <> #_given_r and #_given_valid_l and #_given_valid_r)"
TWO_MIDDLE_NAMES = "(#_middle_l <> #_middle_r and #_middle_valid_l and #_middle_valid_r)"
CODE = [EXACT]
NUMBER = [EXACT, TYPO]
TEXT = [EXACT, TYPO, "jaro_winkler_similarity(#_l, #_r) >= 0.85"]
DATE = [
    EXACT,
    "#_l[:4] = #_r[:4] and (#_l[6:] in ('', '01 01') or #_r[6:] in ('', '01 01'))",
    "#_l[:4] = #_r[:4] and #_l[6:7] = #_r[9:] and #_l[9:] = #_r[6:7]",
    f"length(#_l) > 4 and {TYPO}",
    "length(#_l) > 4 and (#_l[:4] = #_r[:4] or #_l[6:] = #_r[6:])",
]
NAME = [
    "#_l = #_r and (#_tone_l = #_tone_r or #_tone_l is null or #_tone_r is null)",
    "#_l <> #_r and #_sorted_l = #_sorted_r",
    f"#_l <> #_r and not {TWO_GIVEN_NAMES} and not {TWO_MIDDLE_NAMES} and {TYPO}",
    "#_family_l = #_family_r and #_given_l = #_given_r and #_l <> #_r"
    " and (contains(#_middle_l, #_middle_r) or contains(#_middle_r, #_middle_l))",
    f"#_l <> #_r and not {TWO_MIDDLE_NAMES} and ((not {TWO_GIVEN_NAMES}"
    f" and {one_edit('#_given_l', '#_given_r')} and {one_edit('#_family_l', '#_family_r')})"
    f" or ({one_edit('#_given_l', '#_family_r')} and {one_edit('#_family_l', '#_given_r')}))",
    "#_middle_l = #_middle_r and #_given_l = #_given_r and #_l <> #_r",
    TYPO,
    "#_family_l = #_family_r and #_given_l = #_given_r",
]


@dataclass
class Configuration:
    comparisons: list[Comparison]
    # Keys on which agreement almost proves a duplicate, and the share of duplicates they find.
    certain_keys: list[list[str]]
    certain_recall: float
    training_keys: list[list[str]]
    # A condition that a pair must meet in addition to the threshold.
    rules: str = "true"


def comparison(column: str, conditions: list[str], frequencies: bool = True) -> Comparison:
    levels: list[dict[str, Any]] = [
        {"sql_condition": condition.replace("#", column)}
        for condition in ["#_l is null or #_r is null", *conditions, "else"]
    ]
    levels[0]["is_null_level"] = True
    if frequencies:
        levels[1] |= {"tf_adjustment_column": column, "disable_tf_exact_match_detection": True}
    return {"output_column_name": column, "comparison_levels": levels}


FEBRL = Configuration(
    comparisons=[
        *(comparison(c, TEXT) for c in ["given_name", "surname"]),
        *(comparison(c, TEXT) for c in ["address_1", "address_2", "suburb"]),
        *(comparison(c, NUMBER) for c in ["street_number", "postcode", "soc_sec_id"]),
        comparison("state", CODE),
        comparison("date_of_birth", DATE),
    ],
    certain_keys=[["soc_sec_id"], ["given_name", "surname", "date_of_birth"]],
    certain_recall=0.9,
    training_keys=[["soc_sec_id"], ["date_of_birth"]],
)

# The places are strongly correlated, so they form one comparison.
PLACES = [
    "home_ward_l = home_ward_r and address_l = address_r",
    "birth_ward_l = birth_ward_r or native_ward_l = native_ward_r or home_ward_l = home_ward_r",
]
PERSONS = Configuration(
    comparisons=[
        *(comparison(column, NAME) for column in NAMES),
        comparison("birth_date", DATE),
        comparison("sex", CODE, frequencies=False),
        comparison("cmnd", [TYPO], frequencies=False),
        comparison("home_ward", PLACES, frequencies=False),
    ],
    certain_keys=[["name", "birth_date", "mother"], ["name", "birth_date", "father"]],
    certain_recall=0.4,
    training_keys=[["name", "birth_date"], ["father", "mother", "spouse"]],
    # Splink has no model of relatives, so these rules exclude them. Level 0 is "different".
    rules="""
        (gamma_name > 2 or gamma_spouse > 2
         or (gamma_name = 2 and gamma_birth_date in (1, 2, 3, 4)))
        and (gamma_birth_date > 0 or gamma_spouse > 2)
        and (gamma_father > 2 or gamma_mother > 2 or gamma_spouse > 2
             or (gamma_father = -1 and gamma_mother = -1))
    """,
)


def derived_columns(name: str) -> str:
    return f"""
        split_part(#, ' ', 1) as #_family,
        array_to_string(string_split(#, ' ')[2:-2], ' ') as #_middle,
        split_part(#, ' ', -1) as #_given,
        array_to_string(list_sort(string_split(#, ' ')), ' ') as #_sorted,
        regexp_full_match(#_given, '{SYLLABLE}') as #_given_valid,
        regexp_full_match(#_middle || ' ', '({SYLLABLE} )+') as #_middle_valid,
        case when trim(#_marks) <> '' then split_part(#_marks, ' ', -1) end as #_tone
    """.replace("#", name)


def predict(
    records: pd.DataFrame, configuration: Configuration, keys: list[list[str]], threshold: float
) -> tuple[pd.DataFrame, dict[str, float]]:
    """Returns the scored pairs and the time to train and predict. Preparation is not timed."""
    connection = duckdb.connect()
    connection.register("normalised", records.assign(unique_id=range(len(records))))
    columns = ["*", *(derived_columns(name) for name in NAMES if name in records)]
    connection.execute(f"create table records as select {', '.join(columns)} from normalised")
    settings = SettingsCreator(
        link_type="dedupe_only",
        comparisons=configuration.comparisons,
        blocking_rules_to_generate_predictions=[block_on(*key) for key in keys],
    )
    linker = Linker(DuckDBAPI(connection).register("records"), settings, log_level=logging.ERROR)

    wall, cpu = time.perf_counter(), time.process_time()
    linker.training.estimate_probability_two_random_records_match(
        [block_on(*key) for key in configuration.certain_keys], configuration.certain_recall
    )
    linker.training.estimate_u_using_random_sampling(max_pairs=1e6, seed=1)
    for key in configuration.training_keys:
        linker.training.estimate_parameters_using_expectation_maximisation(
            block_on(*key), estimate_without_term_frequencies=True
        )
    trained = time.perf_counter()
    predictions = linker.inference.predict(threshold_match_probability=threshold)
    timing = {
        "seconds": time.perf_counter() - wall,
        "training_seconds": trained - wall,
        "cpu_seconds": time.process_time() - cpu,
    }
    selection = f"*, ({configuration.rules}) as passes_rules"
    return predictions.as_duckdbpyrelation().select(selection).df(), timing
