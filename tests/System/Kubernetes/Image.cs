namespace Orleans.Doozer.SystemTests.Kubernetes;

/// <summary>The local programs that stand in for an image.</summary>
internal sealed record Image(string EntryPoint, string SearchPath, string WorkingDirectory = ".")
{
    /// <summary>Returns the image, or null for the tag <c>missing</c>, which cannot be pulled.</summary>
    public static Image? Find(string reference, string root) => reference.Split('/')[^1].Split(':') switch
    {
        [_, "missing"] => null,
        ["busybox", _] => new("sh", Path.Combine(root, "busybox")),
        ["orders", _] => OfApplication(Programs.EmbeddedSample),
        ["carts", _] => OfApplication(Programs.MigrationSample),
        ["orleans-doozer", "released"] => OfServer(Environment.GetEnvironmentVariable("DOOZER_TEST_LAST") ?? Programs.Doozerd),
        ["orleans-doozer", _] => OfServer(Programs.Doozerd),
        _ => throw new InvalidOperationException($"the drill has no image {reference}"),
    };

    private static Image OfApplication(string program) => new(program, "", Path.GetDirectoryName(program)!);

    private static Image OfServer(string program) =>
        new("doozerd", $"{Path.GetDirectoryName(program)}:{Path.GetDirectoryName(Programs.Doozer)}");
}
