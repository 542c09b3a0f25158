namespace Doozer.Demo;

/// <summary>The programs that were built together with the demo.</summary>
internal static class BuildOutput
{
    public static string Doozerd => Locate("silo", "doozerd");

    public static string Shop => Locate("client/Samples/Shop", "shop");

    // Every project builds into the same relative folder, such as bin/Release/net11.0.
    private static string Locate(string project, string program)
    {
        var demo = Path.GetFullPath("../../..", AppContext.BaseDirectory);
        var output = Path.GetRelativePath(demo, AppContext.BaseDirectory);
        return Path.GetFullPath(Path.Combine(demo, "../../..", project, output, program));
    }
}
