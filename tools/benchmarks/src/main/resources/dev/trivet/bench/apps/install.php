<?php
// Creates WordPress's tables, its administrator and 30 posts, and draws the photo that the benchmark uploads.
define('WP_INSTALLING', true);
require __DIR__ . '/wp-load.php';
require ABSPATH . 'wp-admin/includes/upgrade.php';

wp_install('Benchmark', 'admin', 'admin@site.invalid', false, '', $_POST['password']);
$paragraph = '<!-- wp:paragraph --><p>%s</p><!-- /wp:paragraph -->';
foreach (range(101, 130) as $id) {
    $content = sprintf($paragraph, "This is the text of post $id.") . str_repeat(sprintf($paragraph, 'Some <b>more</b> words.'), 10);
    wp_insert_post(['import_id' => $id, 'post_author' => 1, 'post_status' => 'publish', 'post_title' => "Post $id", 'post_content' => $content]);
}

// This creates the month's directory. Of several uploads that all try to, WordPress fails all but one.
wp_upload_dir();

mt_srand(1);
$photo = imagecreatetruecolor(640, 480);
for ($i = 0; $i < 3000; $i++) {
    imagefilledellipse($photo, mt_rand(0, 640), mt_rand(0, 480), mt_rand(4, 40), mt_rand(4, 40), mt_rand(0, 0xffffff));
}
imagejpeg($photo, dirname(__DIR__) . '/photo.jpg', 85);
echo 'WordPress is installed';
