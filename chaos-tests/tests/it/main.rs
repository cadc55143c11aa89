//! Fault tests. Those that are slow or need FUSE are ignored, and run in `make test-full`.
#![allow(clippy::unwrap_used, reason = "a panic is how a test fails")]

mod chaos;
mod forecast;
mod lossy_disk;
mod lossy_fs;
mod registers;
mod simulation;
mod stores;

/// Makes a module with one test for each of these functions of the library.
macro_rules! scenarios {
    ($module:ident from $($segment:ident)::+ { $($(#[$attribute:meta])* $name:ident,)+ }) => {
        mod $module {
            use banyan_chaos_tests::$($segment)::+ as library;
            $(
                #[test]
                $(#[$attribute])*
                fn $name() {
                    library::$name();
                }
            )+
        }
    };
}

scenarios! {
    bulk from scenarios::bulk {
        families_are_linked_exactly_as_online,
        #[ignore = "needs FUSE"]
        an_import_resumes_after_kills_and_power_cuts,
    }
}

scenarios! {
    deadlines from scenarios::deadlines {
        reads_and_writes_without_a_quorum_end_by_their_deadline,
    }
}

scenarios! {
    durability from scenarios::durability {
        #[ignore = "needs FUSE"]
        power_cut_of_all_nodes_at_once_loses_nothing_acknowledged,
        #[ignore = "needs FUSE"]
        kills_and_power_cuts_during_conversion_and_rotation_lose_nothing,
        #[ignore = "needs FUSE"]
        disks_that_lie_about_syncs_are_caught_by_the_same_check,
    }
}

scenarios! {
    history from scenarios::history {
        #[ignore = "slow"]
        history_through_kills_transfers_and_pauses_keeps_every_promise,
    }
}

scenarios! {
    lossy_file from lossy_fs::disk {
        a_file_falls_back_to_its_last_sync,
    }
}

scenarios! {
    network from sim::network::scenarios {
        a_lane_keeps_its_order_and_lanes_overtake_each_other,
        nobody_there_is_known_after_one_round_trip_and_a_cut_is_silent,
        a_cut_is_directed_and_catches_what_is_under_way,
        a_request_is_handled_although_its_caller_died,
        a_request_finds_the_process_that_serves_when_it_arrives,
        a_process_that_dies_at_work_answers_nothing,
        a_stopped_process_takes_requests_and_handles_them_when_it_goes_on,
        a_large_message_takes_time_and_holds_its_lane_alone,
        no_message_takes_no_time_and_slow_links_have_their_own_delay,
        the_hook_sees_messages_both_ways,
    }
}

scenarios! {
    network_ordered from sim::network::scenarios::ordered {
        answers_come_in_order_only_where_that_is_asked_for,
        a_lost_message_breaks_an_ordered_lane_from_there_on,
        a_lossy_ordered_lane_never_skips_nor_reorders,
        over_a_cut_link_no_notice_comes_and_giving_up_makes_a_new_connection,
        an_answer_that_never_comes_holds_back_later_ones_only_until_it_is_given_up,
        a_caller_that_was_started_again_does_not_inherit_a_broken_connection,
    }
}

scenarios! {
    network_turmoil from sim::network::scenarios::turmoil {
        one_seed_gives_the_same_events_and_every_message_meets_one_end,
    }
}

scenarios! {
    outbox from scenarios::outbox {
        a_kill_during_intake_or_after_the_outcome_loses_nothing,
        #[ignore = "slow"]
        a_batch_in_flight_takes_effect_once_whichever_end_is_killed,
        #[ignore = "slow"]
        a_write_that_times_out_at_the_leader_joins_the_queue_under_its_key,
        the_same_birth_in_two_provinces_gets_one_pin_until_an_officer_decides,
        a_suspended_officers_items_are_held_unless_they_already_took_effect,
        #[ignore = "slow"]
        after_31_days_nothing_is_lost_repeated_or_renewed_automatically,
        #[ignore = "slow"]
        births_over_the_daily_quota_wait_through_a_snapshot_and_do_not_block_deaths,
    }
}

scenarios! {
    process from scenarios::process {
        kill_any_node_or_site_at_3_random_moments,
        #[ignore = "slow"]
        kill_any_node_or_site_at_20_random_moments,
    }
}

scenarios! {
    runner from process::scenarios {
        step_shows_at_once_and_goes_away_again,
        only_an_end_that_says_what_was_wrong_is_clear,
        content_counts_and_what_is_behind_the_state_that_was_read_does_not,
        one_bit_differs_and_the_copy_makes_it_good,
        every_job_must_succeed_somewhere_and_a_scrub_everywhere,
        mounts_of_others_are_left_alone,
        #[ignore = "needs root and FUSE"]
        as_root_mount_whose_process_is_gone_is_told_from_one_that_is_served,
        #[ignore = "needs root and FUSE; fusermount3 would wait for the open file"]
        as_root_disk_that_is_dropped_while_a_file_of_it_is_open_does_not_stay,
        few_kept_folders_stay_and_nothing_else_goes,
        run_is_found_again_by_its_name_and_only_while_it_is_that_process,
        names_of_others_are_left_alone,
        #[ignore = "needs root, iproute2 and nftables"]
        as_root_weather_is_of_single_directions_and_clients_do_not_feel_it,
        cut_stays_where_a_loss_is_added_and_directions_are_apart,
        node_that_is_late_or_ends_with_a_code_or_by_a_signal_has_not_stopped_in_order,
        each_rule_of_positions_terms_and_stamps_finds_what_breaks_it,
        stamps_follow_the_clock_of_the_machine_and_no_other,
        writes_of_registers_are_held_to_the_same_rules,
        only_what_began_after_an_answer_must_be_behind_it,
        read_before_an_acknowledged_write_is_found,
        failed_run_tells_what_it_found_and_does_not_pass,
        rounds_of_a_seed_do_not_depend_on_what_is_drawn_in_them,
        every_seed_begins_with_a_repair_and_a_cut_off_province,
        seed_draws_the_same_rounds_and_every_kind_equally_often,
        library_is_found_in_the_process_that_has_it_and_in_no_other,
        cut_holds_one_direction_and_what_was_held_arrives_afterwards,
        every_kind_of_operation_has_to_be_answered_again,
        a_stamp_is_held_against_what_the_clock_showed_around_it,
    }
}

scenarios! {
    runtime from sim::runtime::scenarios {
        the_runtime_conforms_to_openraft,
        a_killed_host_never_runs_again_and_its_destructors_ran_in_the_order_of_spawning,
        what_a_destructor_spawns_dies_with_its_host,
        a_host_is_killed_from_a_task_outside_while_its_tasks_spawn,
        a_host_that_kills_itself_is_a_fault_of_the_test,
        a_paused_host_does_nothing_and_catches_up,
        a_paused_host_can_be_killed,
        one_seed_gives_one_trace_on_any_thread,
        watchers_wake_in_the_order_in_which_they_began_to_wait,
        #[should_panic(expected = "livelock")]
        a_run_that_never_lets_time_pass_is_ended,
        a_panic_is_recorded_with_its_host_and_does_not_end_the_run,
        panics_of_destructors_and_of_blocking_work_are_recorded,
        a_run_that_cannot_go_on_names_the_panic_that_caused_it,
        a_run_inside_a_run_is_refused_and_a_handle_kept_after_a_run_keeps_no_task,
    }
}

scenarios! {
    stalled_disk from scenarios::stalled_disk {
        #[ignore = "needs FUSE"]
        a_leader_with_a_stalled_disk_gives_leadership_away,
        #[ignore = "needs FUSE"]
        followers_with_stalled_disks_keep_their_leader,
    }
}

scenarios! {
    starvation from scenarios::starvation {
        #[ignore = "slow"]
        responses_slower_than_the_heartbeat_interval_keep_the_lease,
        #[ignore = "slow"]
        starved_voters_keep_a_leader_that_stalls_beyond_the_election_timeout,
        #[ignore = "slow"]
        only_starved_voters_wait_longer_and_only_for_a_leader_that_may_be_alive,
        #[ignore = "slow"]
        a_leader_that_only_answers_pings_is_replaced,
    }
}
