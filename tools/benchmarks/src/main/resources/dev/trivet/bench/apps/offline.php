<?php
// A must-use plugin that turns off outgoing requests, mail and update checks.
add_filter('pre_http_request', fn() => new WP_Error('offline', 'The benchmark makes no requests.'));
add_filter('pre_wp_mail', '__return_true');

add_action('admin_init', function () {
    foreach (['core', 'plugins', 'themes'] as $kind) {
        remove_action('admin_init', "_maybe_update_$kind");
    }
    remove_all_actions('load-update.php');
    remove_all_actions('upgrader_process_complete');
}, 0);
